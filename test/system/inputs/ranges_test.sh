#!/usr/bin/env bash
# What docs/guide/ranges.md describes.
# shellcheck source=test/system/python/python_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../python/python_lib.sh"

case_spellings() {
  same <(mr cat range://1_0:1e5:3) <(seq 10 3 99999)
  same <(mr cat range://-9223372036854775808:9223372036854775807:9223372036854775807) \
    <(printf '%s\n' -9223372036854775808 -1 9223372036854775806)
  same <(mr cat range://1e15 --head 2) <(seq 0 1)
  prints_nothing mr cat range://5:1
  expect 0 mr describe range://1e12
  says '1,000,000,000,000 rows' out.txt
  says 'id +no +int64' out.txt
  expect 0 mr run --local=1 wordcount range://10:0 -o empty
  says 'has no numbers'
  local pair
  for pair in 1..10=1:11 1-10=1:11 1:2:3:4=STEP 1e19=64-bit 0:1:0.1=divide 0:5:0=step 1e16=1e15; do
    expect 2 mr run --local=1 wordcount "range://${pair%=*}" -o out
    says "${pair#*=}"
  done
}

case_plans() {
  local slots
  for slots in 1 7 32; do
    expect 0 mr run --local=1 --expect-slots $slots wordcount range://1000 -o out --dry-run
    says ' 64 map tasks' out.txt
  done
  says ' 3[0-2] reduce tasks' out.txt
  expect 0 mr run --local=1 --expect-slots 500 wordcount range://1000 -o out --dry-run
  says ' 1,?000 map tasks' out.txt
  expect 0 mr run --local=1 wordcount range://1e12 --split-lines 2500000000 -o out --dry-run
  says ' 400 map tasks' out.txt
}

# Each task waits until all eight have started.
case_all_slots_run_at_once() {
  mkdir started
  expect 0 mr stream --local=8 range://6:14 -o out --reduce none --map \
    "read n; touch $PWD/started/\$n; until [ \$(ls $PWD/started | wc -l) = 8 ]; do sleep 0.1; done; echo \$n"
  same <(mr cat out) <(seq 6 13)
}

case_failed_command_names_its_number() {
  expect 1 mr stream --local=1 range://40:44 -o out --map 'xargs test 42 !=' --reduce none --max-attempts 1
  says 'number 42'
}

case_unread_numbers() {
  local stream=(mr stream --local=1 range://5 --split-lines 2 --reduce none -o out --overwrite)
  expect 0 "${stream[@]}" --map 'read n'
  says 'left numbers unread.*: 2'
  expect 0 "${stream[@]}" --map 'xargs -n 1 echo'
  ! grep unread err.txt || fail 'xargs reads all numbers'
  expect 1 "${stream[@]}" --map 'echo' --strict 0.5
  expect 0 "${stream[@]}" --map 'echo' --strict 0.5 --split-lines 1
  says MR3437
}

# save_job LINE…: writes job.py, whose class has these lines.
save_job() {
  use_python default
  printf '%s\n' 'import millrace' 'class Sweep(millrace.Job):' "${@/#/    }" \
    'if __name__ == "__main__": Sweep.main()' >job.py
}

case_next_range_has_new_draws() {
  save_job 'def map(self, n): yield n * 2, self.task.random.random()'
  local numbers
  for numbers in 0:2 2:4; do
    python3 job.py range://$numbers --local=1 -q -o - >>plugin
    python3 job.py range://$numbers --local=1 -q -o - -D mapreduce.job.name=x >>commands
  done
  same <(cut -f1 commands) <(seq 0 2 6)
  same <(cut -f2 plugin | sort -u | wc -l) <(echo 4)
  same plugin commands
}

case_commands_on_files_have_their_own_draws() {
  save_job 'def map(self, line): yield self.task.index, self.task.random.random()'
  seq 2 >lines
  python3 job.py lines --local=1 --split-lines 1 -q -o - >plugin
  python3 job.py lines --local=1 --split-lines 1 -q -o - -D mapreduce.job.name=x >commands
  same <(cut -f2 commands | sort -u | wc -l) <(echo 2)
  same plugin commands
}

case_capsule_keeps_the_range() {
  local members
  for members in 'None:n' '["id"]:n["id"]'; do
    save_job "columns = ${members%:*}" "def map(self, n): yield {'x': 1 / (${members#*:} - 103)}"
    expect 1 python3 job.py range://100:104 --split-lines 2 --local=1 -o out --max-attempts 1
    expect 0 mr replay last-m1 --export capsule
    expect 1 capsule/run.sh
    cat out.txt >>err.txt
    says 'error +ZeroDivisionError'
    says 'of job \w+, in Python'
    rm -r capsule
  done
}

case_tests_take_a_range() {
  expect 0 mr test "$plugins/formats.so:Records" range://7:10 --expect found --update
  same <(sort found) <(printf '"%s"\n' 7 8 9)
  save_job 'columns = ["id"]' 'def keep(self, row): return row["id"] != 1'
  expect 0 python3 -c 'import job, millrace; print(*millrace.run(job.Sweep, range(3)))'
  same out.txt <(echo '{"id":0} {"id":2}')
  save_job 'def keep(self, number): return number != 1'
  expect 0 python3 -Bc 'import job, millrace; print(*millrace.run(job.Sweep, range(3)))'
  same out.txt <(echo 0 2)
}

case_pipeline() {
  printf '%s\n' '[stage.sorted]' 'plugin = "template_sort"' 'input = ["range://8:11"]' 'params = { column = 1 }' >p.toml
  expect 0 mr make --local=1 p.toml -o out
  same <(mr cat out) <(seq 10 -1 8)
  expect 0 mr make --local=2 p.toml -o out
  says 'up to date'
}

case_cpp() {
  guide_block ranges.md pi.cpp
  guide_block ranges.md pi.sh
  cat >sorted.cpp <<'END'
#include <mr/mr.hpp>
struct Number { int64_t id; MR_COLUMNS(id) };
struct Sorted : mr::Job<int64_t, int64_t> {
  using Input = mr::Rows<Number>;
  using Partition = mr::TotalOrder;
  using Reduce = mr::Sum;
  void map(const Number& number, Emit& emit) {
    if (number.id == 7777) std::abort();
    std::ofstream(CALLS, std::ios::app) << "call\n";
    emit(number.id, 1);
  }
};
MR_JOB(Sorted);
END
  local name
  for name in pi sorted; do
    c++ -std=c++20 -shared -fPIC -I"$source_dir/apps/sdk/include" -I"$build_dir/sdk" \
      -DCALLS="\"$PWD/calls\"" $name.cpp -o $name.so
  done
  PATH=$bin:$PATH expect 0 bash -e pi.sh
  says '^3\.14' out.txt
  expect 0 mr run --local=2 sorted.so range://1000:0:-1 -o out --backup off --split-lines 100
  same <(mr cat out | cut -f1) <(seq 1000)
  (($(wc -l <calls) <= 1020)) || fail 'the samples have mapped too many numbers'
  (($(wc -l <out/part-r-00000) / 200 == 2)) || fail 'the parts are uneven'
  expect 1 mr test sorted.so range://7770:7780
  says 'id.*7777' out.txt
  expect 1 mr run --local=1 sorted.so range://7770:7780 -o failed --max-attempts 1 --split-lines 5
  says 'id.*7777'
  expect 1 mr replay "$(grep -oE "L[0-9]+-m[0-9]+" err.txt | head -1)"
  says 'id.*7777'
}

case_python() {
  use_python default python
  PYTHONPATH+=:$source_dir/test/support
  EXAMPLES=${full:+60} expect 0 python3 "$source_dir/test/system/python/make/ranges_test.py"
}

case_guide() {
  use_python default
  guide_block ranges.md sweep.py
  expect 0 python3 sweep.py
  expect 0 mr cat growth
  says '"rate":0.05,"years":30,"factor":4.32' out.txt
  guide_block ranges.md array.sh
  cp /bin/echo simulate
  expect 0 bash -e array.sh
  same <(mr cat runs) <(seq 20)
}

run_cases
