"""Evaluates the autoscaler's query on a coordinator's metrics, with promtool.

Usage: autoscale_query.py MANIFESTS METRICS EXPECTED
"""

import subprocess
import sys
from pathlib import Path

import yaml

manifests, metrics, expected = sys.argv[1:]
specs = {each["kind"]: each.get("spec") for each in yaml.safe_load_all(Path(manifests).read_text())}
trigger = specs["ScaledObject"]["triggers"][0]["metadata"]
worker = specs["Deployment"]["template"]["spec"]["containers"][0]
assert int(trigger["threshold"]) == worker["resources"]["requests"]["cpu"]

# After an election, Prometheus may briefly have the series of two leaders.
series = []
for line in Path(metrics).read_text().splitlines():
    if line.startswith("mr_") and "{" not in line:
        name, value = line.split()
        for pod in ("old", "new"):
            series.append({"series": f'{name}{{namespace="default",pod="{pod}"}}', "values": value})
check = {"expr": trigger["query"], "exp_samples": [{"labels": "{}", "value": int(expected)}]}
test = {"interval": "15s", "input_series": series, "promql_expr_test": [check]}
Path("query_test.yml").write_text(yaml.safe_dump({"tests": [test]}))
subprocess.run(["promtool", "test", "rules", "query_test.yml"], check=True)
