"""The result of events.py, with columns and a named reduce."""

import millrace


class Events(millrace.Job):
    columns = ["repo.name", "type", "payload.size"]

    def map(self, row):
        yield (row["repo.name"], row["type"]), (1, row["payload.size"] or 0)

    reduce = millrace.Sum


if __name__ == "__main__":
    Events.main()
