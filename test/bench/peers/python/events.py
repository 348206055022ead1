"""Events and commits for each repository and type, from JSON lines that map() parses."""

import json

import millrace


class Events(millrace.Job):
    def map(self, line):
        event = json.loads(line)
        yield (event["repo"]["name"], event["type"]), (1, event["payload"].get("size", 0))

    def combine(self, key, values):
        events, commits = zip(*values)
        yield key, (sum(events), sum(commits))

    def reduce(self, key, values):
        events, commits = zip(*values)
        yield (*key, sum(events), sum(commits))


if __name__ == "__main__":
    Events.main()
