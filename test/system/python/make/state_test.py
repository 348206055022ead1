"""A task sees what the program had when it called make(), and nothing of an earlier task.

random_programs_test.py covers variables. These are the other kinds of state, and the recipe.
"""

import os
import unittest

from programs import WARNINGS, ProgramTest, run, source, write


def guarded(top, result, below="pass"):
    """A script whose job yields the expression `result`."""
    return (
        f"{top}\nclass J(millrace.Job):\n    def map(self, line):\n        yield {result}\n"
        f"if __name__ == '__main__':\n    {below}\n    show(J)\n"
    )


class Values(ProgramTest):
    def test_the_top_level_does_not_run_in_tasks(self):
        write("words.txt", "hot")
        top = "import os\nos.mkdir(os.path.abspath('once'))\nWORD = open('words.txt').read()"
        self.assertEqual(run(guarded(top, "WORD")), ["False hot"])

    def test_unless_it_sets_up_a_library(self):
        top = "import mimetypes\nmimetypes.add_type('drink/tea', '.tea')\nMARK = ''"
        script = guarded(top, "mimetypes.guess_type('a.tea')[0] + MARK", "MARK = '!'")
        self.assertEqual(run(script), ["False drink/tea!"])
        self.assertEqual(source(), "script:job.py:J")
        self.assertEqual(run("# a comment\n" + script + "class Other: pass"), ["True drink/tea!"])
        self.assertEqual(run(script.replace("drink", "leaf")), ["False leaf/tea!"])

    def test_a_helper_that_sets_up_a_library_draws_a_warning(self):
        write("helper.py", "import csv\ndef init(): csv.register_dialect('own')")
        script = guarded("import csv, helper\nhelper.init()", "'own' in csv.list_dialects()")
        self.check(run(script), "false", r"call of csv.register_dialect\(\). If it sets up csv")

    def test_settings_of_the_standard_library(self):
        top = "import csv, decimal, string, sys"
        below = "decimal.getcontext().prec = 3; string.digits = '01'; csv.field_size_limit(77)"
        result = "str(decimal.Decimal(1) / 3), string.digits, csv.field_size_limit(), sys.argv[1]"
        printed = run(guarded(top, result, below), command=["job.py", "-x"])
        self.assertEqual(printed, ["False 0.333\t01\t77\t-x"])

    def test_hashes_of_the_program_draw_a_warning(self):
        script = guarded("KNOWN = {hash('tea')}", "hash(line) in KNOWN")
        self.check(run(script, PYTHONHASHSEED="1"), "false", "PYTHONHASHSEED=0")
        self.check(run(script, PYTHONHASHSEED="0"), "true")
        self.check(run(guarded("", "hash(line) != 0"), PYTHONHASHSEED="1"), "true")

    def test_a_global_counter_draws_a_warning(self):
        printed = in_three_tasks("import itertools\nids = itertools.count()", "next(ids)")
        self.check(printed, "0 0 0", "'ids'.*self.task.index")

    def test_names_that_the_job_computes(self):
        write("settings.py", "import socket\ntea = 1\nLINE = socket.socket()")
        top = "import settings\nteas = 2"
        result = "getattr(settings, line), globals()[line + 's'], eval(line + 's')"
        script = guarded(top, result, "settings.tea = 3; teas = 4")
        self.assertEqual(run(script), ["False 3\t4\t4"])

    def test_names_in_texts(self):
        top = "import pandas, typing\nK = 1\nclass Cup: pass\ndef fill(cup: 'Cup'): pass"
        query = "len(pandas.DataFrame({'x': [1, 2]}).query('x > @K'))"
        self.assertEqual(run(guarded(top, query)), ["False 1"])
        hints = "typing.get_type_hints(fill)['cup'].__name__"
        self.assertEqual(run(guarded(top, hints)), ["False Cup"])

    def test_a_value_that_cannot_be_unpickled(self):
        top = "class Odd:\n    def __init__(self): self.text = 'a'\n"
        top += "    def __getattr__(self, name): return getattr(self.text, name)\nodd = Odd()"
        self.check(run(guarded(top, "odd.upper()")), "A")

    def test_a_reduce_cannot_read_what_map_has_gathered(self):
        script = """
            seen = []
            class J(millrace.Job):
                seen = []
                def map(self, line):
                    %s.append(line)
                    yield 1, 1
                def reduce(self, key, values):
                    yield len(%s)
            show(J)
        """
        self.check(run(script % ("seen", "seen")), "0", "reads the variable 'seen'")
        self.check(run(script % ("self.seen", "self.seen")), "0", "reads self.seen")

    def test_a_module_that_only_tasks_import(self):
        write("settings.py", "MARK = '?'")
        write("late.py", "import settings\nMARK = settings.MARK\nseen = []")
        script = """
            import settings
            class J(millrace.Job):
                def map(self, line):
                    import late
                    late.seen.append(line)
                    yield late.MARK + "".join(late.seen)
            settings.MARK = "!"
            show(J, split_lines=1)
        """
        write("in.txt", "a\nb\n")
        self.assertCountEqual(run(script)[0].split(), ["False", "!a", "!b"])

    def test_a_module_that_was_edited_after_its_import(self):
        write("helper.py", "def clean(text): return text.upper()")
        edit = "open('helper.py', 'w').write('def clean(text): return 0')"
        self.assertEqual(run(guarded("import helper", "helper.clean(line)", edit)), ["False TEA"])

    def test_environment_variables(self):
        script = guarded("import os", "os.environ.get('DRINK', 'none')")
        self.assertEqual(run(script), ["False none"])
        passed = script.replace("show(J)", "show(J, env=['DRINK'])")
        self.assertEqual(run(passed, DRINK="milk"), ["False milk"])
        self.check(run(script, DRINK="honey"), "honey")
        # Module-level code that reads the variable gets the value that env= passes to tasks.
        script = guarded("import os\nDRINK = os.environ.get('DRINK')", "DRINK")
        passed = script.replace("show(J)", "show(J, env={'DRINK': 'water'})")
        self.assertEqual(run(passed), ["False water"])
        self.assertEqual(run(script, DRINK="juice"), ["False juice"])

    def test_a_value_that_cannot_be_pickled(self):
        top = "import socket, types\nbox = types.SimpleNamespace(line=socket.socket(), n=%s)"
        self.assertEqual(run(guarded(top % 1, "box.n")), ["False 1"])
        self.check(run(guarded(top % 2, "box.n", "box.line.close()")), "2", "'box'.*its own")
        printed = run(guarded(top % "__import__('os').getpid()", "box.n > 0"))
        self.check(printed, "true", "'box' in J.map.. cannot be pickled, and has another value")

    def test_main_with_a_local_value_that_cannot_be_pickled(self):
        script = """
            def main(numbers):
                class J(millrace.Job):
                    def map(self, line):
                        yield next(numbers)
                J.main(["--local=1", "in.txt", "-o", "-"])
            main(n for n in [7])
        """
        self.assertEqual(run(script), ["7"])

    def test_main_has_the_values_of_the_program(self):
        script = """
            import os
            WORD, TASK = os.environ.get("WORD"), os.environ.get("MR_PHASE")
            class J(millrace.Job):
                def map(self, line):
                    yield WORD, TASK
            J.main()
        """
        command = ["job.py", "--local=1", "in.txt", "-o", "-"]
        self.assertEqual(run(script, command=command, WORD="hot"), ["hot\tmap"])
        self.assertEqual(run(command=[*command, "-D", "a=b"], WORD="hot"), ["hot\tmap"])

    def test_parameters(self):
        script = guarded("", "self.param('flag'), bool(self.param('flag')), self.param('list')")
        with_params = script.replace("show(J)", "show(J, params=%s)")
        printed = run(with_params % {"flag": False, "list": ["a", 1]})
        self.assertEqual(printed, ["False false\tfalse\ta,1"])
        self.assertEqual(run(with_params % {"flag": "false", "list": 0}), ["False false\ttrue\t0"])
        printed = run(with_params % {"flag": 1, "FLAG": 1, "list": ["a,b", "c"]})
        self.check(printed, "1\ttrue\ta,b,c", "item 'a,b' is ambiguous")
        self.assertIn("'k' and 'K' would be the same", run(with_params % {"k": 1, "K": 2}))
        files = script.replace("show(J)", "show(J, files={'a-b': 'in.txt', 'a_b': 'job.py'})")
        self.assertIn("'a-b' and 'a_b' would be the same", run(files))


class Once(ProgramTest):
    def test_only_the_work_is_shared(self):
        script = """
            import collections, io, os
            class Batcher:
                def __init__(self):
                    self.items = collections.deque()
            MODEL = None
            class J(millrace.Job):
                @millrace.once
                def setup(self):
                    global MODEL
                    MODEL = os.urandom(8).hex()
                    self.pending, self.batcher, self.text = {"a": []}, Batcher(), io.StringIO()
                @millrace.once
                def counts(self):
                    return collections.Counter(tea=1)
                def map(self, line):
                    self.pending["a"].append(line)
                    self.batcher.items.append(line)
                    self.text.write(line)
                    self.counts()["tea"] += 1
                    sizes = len(self.pending["a"]), len(self.batcher.items), self.text.tell()
                    yield f"{MODEL}:{sizes}:{self.counts()['tea']}".replace(" ", "")
            show(J, split_lines=1)
        """
        write("in.txt", "a\nb\nc\n")
        rows = run(script)[0].split()[1:]
        self.assertEqual(rows, [rows[0]] * 3)
        self.assertRegex(rows[0], r"^[0-9a-f]{16}:\(1,1,1\):2$")

    def test_a_shared_generator_draws_a_warning(self):
        script = """
            class J(millrace.Job):
                @millrace.once
                def letters(self):
                    return (letter for letter in "xyz")
                def map(self, line):
                    yield "".join(self.letters())
            show(J, split_lines=1)
        """
        write("in.txt", "a\nb\n")
        self.check(run(script), "xyz ", "letters.. has @once, and keeps a generator")

    def test_it_may_load_into_another_module(self):
        write("pack/__init__.py", "M, T = None, {}\ndef load():\n global M\n M = T['a'] = {1: 2}")
        script = """
            import pack
            class J(millrace.Job):
                @millrace.once
                def setup(self):
                    pack.load()
                def map(self, line):
                    yield pack.M[1] + pack.T["a"][1]
            show(J, split_lines=1)
        """
        write("in.txt", "a\nb\n")
        self.check(run(script), "4 4")


def in_three_tasks(top, result):
    write("in.txt", "a\nb\nc\n")
    return run(guarded(top, result).replace("show(J)", "show(J, split_lines=1)"))


class LazyValues(ProgramTest):
    GETTERS = """
import functools
@functools.lru_cache(None)
def cached(): return load()
_model, _models = None, {}
def on_demand():
    global _model
    if _model is None: _model = load()
    return _model
def by_name(name):
    if name not in _models: _models[name] = load()
    return _models[name]
"""
    USES = "sum(use(each) for each in (cached(), on_demand(), by_name('a')))"

    def test_a_model_is_loaded_once(self):
        load = f"def load():\n    open({os.path.abspath('loads')!r}, 'a').write('x')\n    return "
        model = "class Model(dict): pass\n" + load + "Model(w=2)"
        write("pack/__init__.py", model + self.GETTERS)
        for top in "from pack import *", load + "{'w': 2}" + self.GETTERS:
            write("loads", "")
            self.check(in_three_tasks(top + "\nuse = lambda m: m['w']", self.USES), "6 6 6")
            self.assertEqual(os.path.getsize("loads"), 3)

    def test_a_buffer_is_not_kept(self):
        for top, value, use in (
            ("", "[]", "b.append(1) or len(b)"),
            ("import numpy", "numpy.zeros(1, int)", "int(numpy.add(b, 1, b)[0])"),
            ("import sqlite3", "sqlite3.connect('')", "bool(b.execute('create table t(a)'))"),
            ("ALL = []", "ALL", "b is ALL"),
            ("ALL = []", "ALL.append(1) or [1]", "len(ALL) == 3"),
        ):
            with self.subTest(value):
                top += f"\nload = lambda: {value}\nuse = lambda b: {use}" + self.GETTERS
                self.assertEqual(in_three_tasks(top, self.USES), ["False 3 3 3"])

    def test_a_value_that_depends_on_the_task_is_not_kept(self):
        top = "NOW = {}\nload = lambda: list(NOW)" + self.GETTERS
        self.check(in_three_tasks(top, "NOW.update({self.task.index: 1}) or cached()[0]"), "0 1 2")
        top = "import os\nload = lambda: [os.environ['mapreduce_task_partition']]" + self.GETTERS
        self.check(in_three_tasks(top, "cached()[0]"), "0 1 2")

    def test_the_settings_of_a_loader_hold_in_each_task(self):
        top = "import csv, decimal\ndef load():\n    decimal.getcontext().prec = 3\n"
        top += "    csv.field_size_limit(77)\n    return [1]" + self.GETTERS
        top += "class Models:\n    get = millrace.once(lambda self: load())"
        for use in "on_demand()", "Models().get()":
            with self.subTest(use):
                result = use + " and f'{decimal.Decimal(1) / 3}/{csv.field_size_limit()}'"
                self.check(in_three_tasks(top, result), "0.333/77 0.333/77 0.333/77")

    def test_a_loader_that_changes_the_directory_runs_in_each_task(self):
        top = "import os\nload = lambda: [os.chdir('/usr')]" + self.GETTERS
        self.check(in_three_tasks(top, "cached() and os.getcwd()"), "/usr /usr /usr")

    def test_a_model_that_cannot_be_kept_draws_a_warning(self):
        top = "M = None\ndef score(x):\n    global M\n    M = M or {'w': 2}\n    return x * M['w']"
        self.check(in_three_tasks(top, "score(3)"), "6 6 6", "'M' again.*@millrace.once")


class RandomNumbers(ProgramTest):
    def different(self, top, *draws):
        """How many different numbers three tasks get from each expression."""
        printed = in_three_tasks("import numpy, random\n" + top, ", ".join(draws))
        numbers = printed[0].split()[1:]
        return [len(set(numbers[index :: len(draws)])) for index in range(len(draws))]

    def test_only_a_seeded_generator_repeats_its_numbers(self):
        top = "a = random.Random()\nb = numpy.random.default_rng(seed=None)\n"
        top += "c = {1: numpy.random.RandomState()}\nd = random.Random(5)"
        draws = "a.random()", "b.random()", "c[1].rand()", "d.random()"
        self.assertEqual(self.different(top, *draws), [3, 3, 3, 1])
        expected = r"^warning: the variable 'd'.*self.task.random.*\[MR3512\]$"
        self.assertRegex("\n".join(WARNINGS), expected)
        self.assertRegex(run()[0], "^True ")

    def test_a_seed_at_the_top_draws_a_warning(self):
        draws = "random.random()", "self.task.random.random()"
        self.assertEqual(self.different("random.seed(1)", *draws), [1, 3])
        expected = r"^warning: .* random.seed\(\).*self.task.random +\S+$"
        self.assertRegex("\n".join(WARNINGS), expected)


class Machine(ProgramTest):
    """Only tasks see a GPU."""

    TOP = "import torch\nDEVICE = 'cuda' if torch.cuda.is_available() else 'cpu'\n"

    def setUp(self):
        super().setUp()
        available = "staticmethod(lambda: 'millrace._child' in sys.modules)"
        write("torch.py", f"import sys\nclass cuda:\n    is_available = {available}")

    def test_the_device_and_what_follows_from_it(self):
        top = self.TOP + "WORD = open('once', 'x').name\nN = 2\nif DEVICE == 'cuda': N *= 4\n"
        top += "MODEL = [WORD]\nMODEL.append(DEVICE)\nclass Options:\n    device = DEVICE"
        self.check(run(guarded(top, "N, *MODEL, Options.device")), "8\tonce\tcuda\tcuda")

    def test_in_a_module(self):
        write("config.py", self.TOP)
        self.check(run(guarded("from config import DEVICE", "DEVICE")), "cuda")
        self.check(run(guarded("import config", "config.DEVICE")), "cuda")
        self.check(run(guarded("import config", "config.DEVICE", "config.DEVICE = 'cpu'")), "cpu")

    def test_the_program_may_choose(self):
        self.check(run(guarded(self.TOP, "DEVICE", "DEVICE = 'mps'")), "mps")

    def test_a_value_that_a_task_cannot_make_again(self):
        warning = "submitting machine's value of DEVICE, MODEL"
        script = guarded(self.TOP + "MODEL = [DEVICE]", "DEVICE, *MODEL", "MODEL.append('fit')")
        self.check(run(script), "cpu\tcpu\tfit", warning)
        script = guarded(self.TOP + "MODEL = [{'cpu': 'tea'}[DEVICE]]", "DEVICE, *MODEL")
        self.check(run(script), "cpu\ttea", warning)

    def test_any_other_difference_in_a_module_draws_a_warning(self):
        write("config.py", "import sys\nHERE = 'millrace._child' not in sys.modules")
        self.check(run(guarded("import config", "config.HERE")), "true", "config.HERE has the pro")


class Recipe(ProgramTest):
    def test_only_what_a_class_uses_counts(self):
        write("first.py", "MARK = '1'")
        write("second.py", "MARK = '2'")
        script = """
            import first, second
            TIMES = 1
            class First(millrace.Job):
                def map(self, line):
                    yield line + first.MARK
            class Second(millrace.Job):
                def map(self, line):
                    yield line * TIMES + second.MARK
            if __name__ == "__main__":
                for job in First, Second:
                    result = millrace.make(job, "in.txt", job.__name__, local=1, progress=False)
                    print(result.up_to_date)
        """
        self.assertEqual(run(script), ["False", "False"])
        moved = "\n\n" + script.replace("line):", "line):  # a comment\n")
        self.assertEqual(run(moved), ["True", "True"])
        self.assertEqual(run(moved.replace("TIMES = 1", "TIMES = 2")), ["True", "False"])
        write("first.py", "MARK = 'one'")
        self.assertEqual(run(), ["False", "True"])

    def test_a_failure_has_the_present_line_numbers(self):
        script = guarded("", "int(line)")
        self.assertIn("(job.py:9 in map: yield int(line))", run(script))
        self.assertIn("(job.py:10 in map: yield int(line))", run("\n" + script))

    def test_a_package_that_is_installed_again(self):
        def install(name, code, requires=""):
            write(f"site-packages/{name}.py", code)
            write(f"site-packages/{name}-1.0.dist-info/METADATA", f"Name: {name}\n{requires}")
            write(f"site-packages/{name}-1.0.dist-info/RECORD", f"{name}.py,sha256={code!r},1")

        install("outer", "from inner import clean", "Requires-Dist: inner>=1\n")
        search = {"PYTHONPATH": "site-packages" + os.pathsep + os.environ["PYTHONPATH"]}
        script = guarded("import outer", "outer.clean(line)")
        install("inner", "clean = str.upper")
        self.assertEqual(run(script, **search) + run(**search), ["False TEA", "True TEA"])
        install("inner", "clean = str.capitalize")
        self.assertEqual(run(**search), ["False Tea"])

    def test_values_of_numpy_and_pandas(self):
        top = "import numpy, pandas\nW, T = numpy.arange(3), pandas.DataFrame({'a': ['x', 'y']})"
        script = guarded(top, "int(W.sum()), T.a[1]", "W[0] = 10")
        self.assertEqual(run(script) + run(), ["False 13\ty", "True 13\ty"])


if __name__ == "__main__":
    unittest.main()
