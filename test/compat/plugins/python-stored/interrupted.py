# Makes stored/kept/python. A line WAIT holds its task back until run/upgraded-python exists.
import os
import time

import millrace


class Upper(millrace.Job):
    def map(self, line):
        while line == "WAIT" and not os.path.exists(self.param("upgraded")):
            time.sleep(0.02)
        yield line.upper()


if __name__ == "__main__":
    params = {"upgraded": os.path.abspath("run/upgraded-python")}
    # With a bare name for the workers' interpreter, nothing stored has a path of this machine.
    options = {"local": 2, "per_file": True, "python": "python3"}
    inputs = ["in/lines", "in/last/wait.txt"]
    millrace.make(Upper, inputs, "stored/kept/python", params=params, **options)
