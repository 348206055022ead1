"""The bundled pipelines dedup-paragraphs, decontaminate and shuffle, and what dedup has gained.

Each build has its own plugins, so a later one may repeat every stage. It must read and replace the
release's work files, and must write the same rows in the same order.
"""

from notes import checksums, fields, parts
from tables import json_lines
from world import ROOT, write

STORED = "stored/tools"
NOTICE = "We use cookies to improve this site."
# For each pipeline: its arguments, and the list that it leaves in its work directory.
PIPELINES = {
    "dedup-paragraphs": (
        "in/documents -P text=text -P id=url -P unit=line -P max_copies=1 -P keep_first=true "
        "-P min_words=3 -P max_loss=0.8 -P reducers=1",
        "list",
    ),
    "decontaminate": (
        "in/documents -I tests=in/questions -P text=text -P id=url -P test_text=question "
        "-P test_id=id -P words=4 -P min_words=2 -P mark=seen -P reducers=1",
        "list",
    ),
    "shuffle": (
        "-I web=in/documents -I tests=in/questions -P seed=7 -P parts=2 "
        "-P weights=web=1.5,tests=0 -P validation=0.2 -P write=train",
        "plan --named left_out",
    ),
    "dedup": (
        "in/documents -P id=url -P keep_symbols=true -P reducers=1 --layout dataset",
        "decide",
    ),
}


def inputs():
    for name, texts in {
        "0": {"tea": f"Tea grows on the hills of Assam.\n{NOTICE}", "less": "if a < b"},
        "1": {"milk": f"{NOTICE}\nMilk is white, and comes from cows.", "notice": NOTICE},
        "2": {"more": "if a > b", "less-again": "if a < b"},
    }.items():
        rows = ({"url": url, "text": text} for url, text in texts.items())
        write(f"in/documents/{name}.jsonl", json_lines(rows))
    write(
        "in/questions/0.jsonl", json_lines([{"id": "q1", "question": "What grows on the hills?"}])
    )


def make(pipeline, directory=STORED):
    return f"mrsubmit make --local=2 {pipeline} {PIPELINES[pipeline][0]} -o {directory}/{pipeline}"


def store(sh):
    for pipeline in PIPELINES:
        sh.must(make(pipeline))


def stored_work(sh, notes):
    for pipeline, (_, listing) in PIPELINES.items():
        name = f"stored work of {pipeline}"
        out, work = f"{STORED}/{pipeline}", f"{STORED}/_{pipeline}.work"
        receipts = sorted(r for part in (out, work) for r in (ROOT / part).rglob("_SUCCESS"))
        notes.command(sh, f"{name}: its list", f"mrsubmit cat {work}/{listing}", keep="same")
        notes.step(
            f"{name}: verify each stage",
            lambda receipts=receipts: [sh.must(f"mrsubmit verify {r.parent}") for r in receipts],
        )
        notes.job(sh, f"{name}: is accepted", make(pipeline), out)
        notes.command(
            sh,
            f"{name}: --clean",
            f"{make(pipeline)} --clean",
            keep=lambda _, out=out, work=work: {"same": checksums(work) + parts(out)},
        )


def new_work(sh, notes):
    for pipeline, (_, listing) in PIPELINES.items():
        name, out = f"corpus tool {pipeline}", sh.dir / pipeline
        if not notes.job(sh, name, make(pipeline, sh.dir), out):
            notes.blocked.append(name)
            continue
        line = f"mrsubmit cat {sh.dir}/_{pipeline}.work/{listing}"
        notes.command(sh, f"{name}: its list", line, keep="same")
        receipt = fields((out / "_SUCCESS").read_text())
        counters = {path: kind for path, kind in receipt.items() if ".corpus." in path}
        notes.note(f"{name}: counters of the receipt", fields=counters)


PROBES = (stored_work, new_work)
