"""Builds the command of make() for Python steps: a single job, or a pipeline of them."""

from __future__ import annotations

import functools
import os
from typing import Any, NamedTuple

from .._api import _warnings
from .._api._join import lookups_of
from .._api._plan import PYTHON_FORMAT
from .._task import _items
from ._parameters import sets_all
from ._seeds import Seeds
from ._sources import Form, Reading, Source, connect, output_format_for, source_of_step
from ._steps import SHIP_OPTIONS, Step, split_lookups, stage_text, words_of_step
from ._submission import Attachments, Link, Submission, option_values, split_option


class Stage(NamedTuple):
    """A step, and how it is connected with the steps around it."""

    step: Step
    reading: Reading
    converted_tags: list[str]  # of the inputs that differ from what their jobs have yielded
    output_format: str = ""  # for the next step


def connect_steps(
    first: Stage, its_input: Source, later: list[Step], is_exact: bool
) -> tuple[list[Stage], list[Source]]:
    """Also returns what each step writes. Raises TypeError."""
    stages, outputs = [first], [source_of_step(first.step, its_input)]
    for step in later:
        source = outputs[-1]
        reading = connect(step, source, is_exact)
        plan, name = step.plan(), step.job.__name__
        if plan.input_format or (plan.tags and not step.inputs):
            needs = "files" if plan.input_format else "tagged inputs"
            advice = f"Name its other side, as in {name}(right=…)"
            if plan.method != "join":
                advice = "Give it a make() of its own, which can read results"
            raise TypeError(f"{name} needs {needs}, so it cannot just follow a step. {advice}")
        output_format = output_format_for(reading, source, is_exact, step)
        stages[-1] = stages[-1]._replace(output_format=output_format)
        is_converted = output_format == "parquet" and step.job.columns is None
        stages.append(Stage(step, reading, [""] * is_converted))
        outputs.append(source_of_step(step, source))
    return stages, outputs


class Program:
    """Builds the command for Python steps. `link` describes the input of the next step."""

    def __init__(
        self,
        python: str | os.PathLike[str] | None,
        attachments: Attachments,
        warnings: _warnings.Collected,
        seeds: Seeds,
        is_first: bool,
        link: Link,
    ) -> None:
        self._python = None if python is None else os.fspath(python)
        self._attachments = attachments
        self._warnings = warnings
        self._seeds = seeds
        self._is_first = is_first
        self.link = link
        self.unwatched = ""  # a warning for an output that is up to date

    def command(
        self, stages: list[Stage], words: list[str], inputs: list[str], frames: list[Any]
    ) -> list[str]:
        if len(stages) == 1:
            own, given = self._words_of(stages[0], words, inputs, frames)
            return ["run", *own, *given]
        # A stage's own list of shipped files would replace that of the command.
        shipped = [f"{name}={path}" for name in SHIP_OPTIONS for path in option_values(words, name)]
        lookups, for_all = split_lookups([each.step for each in stages], words)
        text, source = "", "input"
        unused: list[set[tuple[str, ...]]] = []
        last_encoding = self.link.encoding
        for stage in stages:
            step, is_first, is_last = stage.step, stage is stages[0], stage is stages[-1]
            reading = []
            if not is_first:
                self.link = self.link._replace(item_tags=[""] * step.reads_items)
                needs_format = not step.plan().reads_rows or step.inputs
                reading = ["--input-format=rows"] * bool(
                    stage.reading.form is Form.ROWS and needs_format
                )
            writing = [f"--output-format={stage.output_format}"] * bool(stage.output_format)
            encoding = last_encoding if is_last else _between_steps(stages, last_encoding)
            self.link = self.link._replace(encoding=encoding)
            all_words = [*words_of_step(words, is_first, is_last), *reading, *writing]
            own, _ = self._words_of(stage, all_words, inputs * is_first, frames * is_first)
            own += shipped + reading
            own += [lookups[name] for name in lookups_of(step.job) if name in lookups]
            # A parameter has no effect only if no step reads it.
            unused.append(self._warnings.take("parameter-unused"))
            for record in sorted(set.intersection(*unused)) if is_last else ():
                _warnings.warn(*record)
            self._warnings.add_to(own)
            text += stage_text(step, source, own)
            source = step.name
        words = split_option(for_all, *SHIP_OPTIONS)[1]
        words = [word for word in words if word != "--output-format=" + PYTHON_FORMAT]
        name = [] if option_values(words, "--name") else ["--name=steps"]
        return ["make", self._attachments.add(text.encode()), *name, *words]

    def _words_of(
        self, stage: Stage, words: list[str], inputs: list[str], frames: list[Any]
    ) -> tuple[list[str], list[str]]:
        step = stage.step
        link = self.link._replace(
            draws=functools.partial(self._seeds.choose, step.job, step.parameters, step.name),
            reads_only_items=step.reads_items,
            converted_tags=stage.converted_tags,
            types=stage.reading.types,
            modules=self.link.modules if self.link.item_tags else (),
        )
        common = self._python, self._attachments, self._is_first, link
        submission = Submission(step.job, words, step.parameters, *common)
        own, given = submission.plugin_words(None, inputs)
        self.link = self.link._replace(modules=submission.modules())
        if snapshot := submission.snapshot:
            self.link = self.link._replace(carried=snapshot.data_classes)
            # Several calls of make() may share a dict of parameters.
            if not step.name and sets_all(step.job, step.parameters, snapshot.words):
                for _, name, _ in sorted(self._warnings.take("parameter-unused")):
                    _warnings.warn("parameter-spare", name)
        if frames and snapshot and step.plan().method != "map_batch":
            from ._frames import warn_of_cells

            for frame in frames:
                warn_of_cells(frame, snapshot.words)
        self.unwatched = self.unwatched or submission.describe_unwatched()
        return own, given


def _between_steps(stages: list[Stage], of_last: str) -> str:
    """Saved calls know a record by its place in a split. So an older program keeps base64 if the
    size of items could move the records of a step with calls, or of a job that reads the output."""
    plans = [each.step.plan() for each in stages]
    is_safe = plans[-1].reduces and not any(each.calls for each in plans)
    return _items.BINARY if is_safe else of_last
