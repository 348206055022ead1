"""The word count of the example words.py, with a named reduce."""

import millrace


class Words(millrace.Job):
    def map(self, line):
        for word in line.split():
            yield word.lower(), 1

    reduce = millrace.Sum


if __name__ == "__main__":
    Words.main()
