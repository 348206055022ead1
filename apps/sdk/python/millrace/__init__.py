"""MapReduce jobs in Python, run by Millrace.

    import millrace

    class Words(millrace.Job):
        def map(self, line):
            for word in line.split():
                yield word, 1

        reduce = millrace.Sum

    if __name__ == "__main__":
        Words.main()

    python3 words.py --local books -o out     with the options of 'mrsubmit run'
    python3 words.py --inline books           in this process

Keys may be None, numbers, text, bytes, and tuples of these; reduce() gets them in their order.
Values are whatever JSON can hold, and bytes. Only map_batch() needs more than the standard library.
"""

from __future__ import annotations

from ._job import BadRecord, Fatal, Job, once

__all__ = ["BadRecord", "Fatal", "Job", "once"]
