"""Ray as a peer of the row tiny_tasks of scripts/bench: ray_tasks.py COUNT

Runs COUNT tasks that count the words of one line, with two workers, and prints how many end per second.
"""

import os
import sys
import tempfile
import time

# By default, Ray leaves /tmp/ray behind. Made before the import, this directory is removed last.
directory = tempfile.TemporaryDirectory(prefix="ray")
os.environ["RAY_USAGE_STATS_ENABLED"] = "0"
os.environ["RAY_worker_niceness"] = "0"  # the default, 15, leaves the processors to all other programs
import ray

count = int(sys.argv[1])
ray.init(
    num_cpus=2, include_dashboard=False, log_to_driver=False, _node_ip_address="127.0.0.1", _temp_dir=directory.name
)


@ray.remote
def words(line):
    return len(line.split())


ray.get([words.remote("a") for _ in range(100)])  # starts the workers
began = time.perf_counter()
assert sum(ray.get([words.remote("a") for _ in range(count)])) == count
print(f"{count / (time.perf_counter() - began):.1f}")
ray.shutdown()
