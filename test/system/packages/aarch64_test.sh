#!/usr/bin/env bash
# Builds for aarch64, runs the result under qemu-user, and compares it with the build under test. It
# runs only with MR_FULL, and reuses build/aarch64.
# shellcheck disable=SC2119,SC2317  # start_coordinator needs no options; wait_for calls functions
full=${MR_FULL:-} is_emulated=${MR_TEST_EMULATED:-}  # the next line removes them
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

declare -A builds=([x86]=$build_dir [arm]=$source_dir/build/aarch64)
unit_programs=(unit_{apps,apps_json,apps_rows,common_base,coordinator_log_storage,corpus_text,scanners}
  unit_worker_{elf,input,map,map_tables,output,output_tables,parquet,reduce,row_sinks,run,shuffle,table,table_text,userjob})
sandbox_tests=unit_worker_sandbox  # these need a real kernel

if [[ -z $is_emulated ]]; then
  cross=$source_dir/scripts/aarch64
  [[ -n $full ]] || skip 'runs with scripts/test --full'
  [[ $(uname -m) == x86_64 ]] || skip 'this is no x86-64'
  [[ -e $build_dir/lib/millrace/parquet/parquet.so ]] || skip 'this build lacks Apache Arrow'
  command -v aarch64-linux-gnu-g++ >/dev/null || skip 'the package g++-aarch64-linux-gnu is missing'
  unshare --user --map-root-user --mount mount -t binfmt_misc none /proc/sys/fs/binfmt_misc ||
    skip 'no user namespace can have binary formats of its own here; that needs Linux 6.7'
  "$cross" setup
  ! command -v qemu-system-aarch64 >/dev/null || "$cross" kernel
  "$cross" build mr{submit,task,worker,coordinator} parquet_module plugin_{wordcount,terasort,dedup,stream,failing} \
    "${unit_programs[@]}" "$sandbox_tests"
  MR_TEST_EMULATED=1 exec "$cross" run "$0" "$source_dir" "$build_dir" "${wanted_cases[@]}"
fi

# use ARCHITECTURE: the functions of lib.sh take the programs of that build from here on.
use() { bin=${builds[$1]}/bin plugins=${builds[$1]}/plugins; }
other_than() { if [[ $1 == arm ]]; then echo x86; else echo arm; fi; }
run_locally() { expect 0 mr run --local=2 "$@"; }

# Prints the SHA-256 and the name of each data file below a directory. The name of a batch is a hash
# of absolute paths.
digests() {
  (cd "$1" && find . \( -name 'part-*' -o -name 'tally-*' \) -type f -exec sha256sum {} + | sed -E 's/batch-[0-9a-f]+/batch/' | sort -k 2)
}
# same_files A B: both directories have the same data files, byte for byte.
same_files() {
  [[ -n $(digests "$1") ]] || fail "$1 has no data files"
  same <(digests "$1") <(digests "$2")
}

# both_give_the_same NAME PLUGIN ARGUMENT…: writes NAME-x86 and NAME-arm. Each build then checks the
# other's receipt.
both_give_the_same() {
  local side
  for side in x86 arm; do
    use "$side"
    run_locally "$plugins/$2.so" "${@:3}" -o "$1-$side"
  done
  same_files "$1-x86" "$1-arm"
  for side in x86 arm; do
    use "$side"
    expect 0 mr verify "$1-$(other_than "$side")"
  done
}

case_unit_tests() {
  local program status=0
  for program in "${unit_programs[@]}"; do
    echo "$program"
    # That test must become another user, and this namespace has only one.
    "${builds[arm]}/test/$program" --gtest_brief=1 --gtest_filter='-*.RefusedThread_*' || status=1
  done
  return "$status"
}

# Inspects the machine code, because the portable fallback would pass all other cases too.
case_instructions() {
  local file
  disassemble() { aarch64-linux-gnu-objdump -d --no-show-raw-insn "${builds[arm]}/$1" >code.txt; }
  disassemble plugins/wordcount.so
  says '\saddp\s+v[0-9]+\.16b' code.txt
  disassemble plugins/dedup.so
  says '\smla\s+v[0-9]+\.4s' code.txt
  says '\sumin\s+v[0-9]+\.4s' code.txt
  disassemble bin/mrcoordinator
  says '\scrc32cx\s' code.txt
  for file in bin/mr{submit,task} plugins/{stream,dedup}.so; do
    disassemble "$file"
    ! grep -E '\sfn?m(add|sub|la|ls)\s' code.txt || fail "$file has a fused multiply-add"
  done
}

case_generated_data() {
  local kind side
  for kind in text tera tsv skew; do
    for side in x86 arm; do
      use "$side"
      expect 0 mr gen "$kind" "$kind-$side" --size 1Mi
    done
    diff -r "$kind-x86" "$kind-arm" || fail "mrsubmit gen $kind depends on the processor"
  done
}

case_word_count() {
  # Bytes above 127 are negative in a char of x86-64, and positive in one of aarch64.
  printf 'na\xc3\xafve \x80a\xffb caf\xc3\xa9 %s\n' {A..Z}{a..z} >high.txt
  both_give_the_same words wordcount "$data"/kjv/*.txt high.txt -r 5 --split-size 1Mi
  same <(wordcount_oracle "$data"/kjv/*.txt high.txt) <(sorted_parts words-arm)
  both_give_the_same unicode wordcount high.txt -r 1 -P words=unicode -P lower=true
  both_give_the_same zstd wordcount "$data/kjv/05-psalms.txt" -r 2 --compress-output zstd --shuffle-codec lz4
}

case_sort() {
  python3 -c 'import random, sys; sys.stdout.buffer.write(random.Random(1).randbytes(20_000_000))' >in.dat
  both_give_the_same sorted terasort in.dat -r 4 --task-memory 16Mi
  same <(od -An -v -tx1 -w100 in.dat | cut -c-30 | sort) <(cat sorted-arm/part-* | od -An -v -tx1 -w100 | cut -c-30)
}

case_dedup() {
  local side theirs
  python3 "$source_dir/test/system/corpus/dedup_oracle.py" families in 1 3 1500
  for side in x86 arm; do
    use "$side"
    expect 0 mr make --local=2 dedup in -o out -P id=url -P reducers=3
    says '1,500 documents: [0-9,]+ kept, [0-9]{3} removed'
    mv out "$side"  # the summary has the output's name
    expect 0 mr make --local=2 dedup in -o out -P keep_symbols=true -P fold_digits=true -P reducers=2
    mv out "symbols-$side"
  done
  same_files x86 arm  # with the work files of all stages
  same_files symbols-x86 symbols-arm

  # `make` would not take the work of another build of the plugin, so these stages run as jobs.
  for side in x86 arm; do
    use "$side"
    theirs=$(other_than "$side")/_work
    run_locally "$plugins/dedup.so:Pairs" "$theirs"/sign/*/part-* -o "pairs-$side" -r 3
    same <(mr cat "$theirs/pairs") <(mr cat "pairs-$side")
    run_locally "$plugins/dedup.so:Decide" "$theirs/gather" -o "decide-$side" -r 3
    same <(mr cat "$theirs/decide") <(mr cat "decide-$side")
  done
}

# A reduce that never ends keeps the map outputs on disk.
case_map_outputs() {
  local side
  { cat "$data/kjv/05-psalms.txt" && echo boom; } >in.txt
  has_runs() { [[ $(find "scratch-$side" -name '*-m0.*.run' | wc -l) == 2 ]]; }
  for side in x86 arm; do
    use "$side"
    start_coordinator
    start_worker "$side" --slots 2 --map-memory off
    expect 0 mr run --detach "$plugins/failing.so" in.txt -o "a-$side" -r 3 --shuffle-codec lz4 -P where=reduce -P how=loop
    expect 0 mr stream --detach in.txt -o "b-$side" -r 3 --map cat --reduce 'sleep 600'
    wait_for 120 'both maps are done' has_runs
    find "scratch-$side" -name '*-m0.*.run' -exec sha256sum {} + | cut -c-64 | sort >"$side.txt"
    kill_everything
    rm -r state
  done
  same x86.txt arm.txt
}

# A job is submitted to the coordinator of one build, and runs under that of the other.
case_state_of_the_coordinator() {
  local side job
  for side in x86 arm; do
    use "$side"
    start_coordinator
    expect 0 mr run --detach "$plugins/wordcount.so" "$data/kjv/14-revelation.txt" -o "out-$side"
    job=$(job_id)
    crash_coordinator
    bin=${builds[$(other_than "$side")]}/bin revive_coordinator
    start_worker "$side"
    expect 0 mr wait --timeout 120s "$job"
    same <(wordcount_oracle "$data/kjv/14-revelation.txt") <(sorted_parts "out-$side")
    stop_cluster
  done
}

case_plugin_of_the_other_architecture() {
  echo word >in.txt
  use arm
  expect 6 mr run --local=1 "${builds[x86]}/plugins/wordcount.so" in.txt -o out
  says 'built for x86_64.*aarch64'
  use x86
  expect 6 mr run --local=1 "${builds[arm]}/plugins/wordcount.so" in.txt -o out
  says 'built for aarch64.*x86_64'
}

case_crashes_are_explained() {
  use arm
  printf 'fine\nboom\n' >in.txt
  # explains HOW PATTERN: the report has the cause, the record and the stack.
  explains() {
    expect 1 mr run --local=1 "$plugins/failing.so" in.txt -o out -r 1 --max-attempts 1 -P how="$1"
    says "$2"
    says 'in.txt.*line 2|in.txt:2'
    says 'Failing::Fail'
  }
  explains segv 'SIGSEGV, .* address 0x10 in map\(\)'
  explains trap 'SIGTRAP, a trap in map\(\)'
  explains newer "SIGILL, an instruction that this machine's processor .*lacks"
  explains throw 'std::invalid_argument'
}

# Prints an initramfs with these files of the build, their libraries, and the present folder "root".
initramfs() {
  local tools=$source_dir/build/tools/aarch64 file
  mkdir -p root/{bin,dev,proc,sys,tmp,var/tmp,mr}
  cp "$tools/busybox" root/bin/
  (cd "${builds[arm]}" && cp --parents "$@" "$work/root/mr")
  for file in "$@"; do /lib/ld-linux-aarch64.so.1 --list "root/mr/$file"; done |
    grep -oE '/lib/[^ ]+' | sort -u | xargs cp --parents -t root
  (cd root && find . | "$tools/busybox" cpio -o -H newc)
}

# qemu-user passes system calls to this machine's kernel. So seccomp, the details of a fault and
# another page size take a kernel for aarch64.
case_kernel_with_large_pages() {
  command -v qemu-system-aarch64 >/dev/null || skip 'the package qemu-system-arm is missing'
  mkdir root
  cp "$data/kjv/14-revelation.txt" root/in.txt
  cp "$source_dir/test/system/packages/aarch64_init.sh" root/init
  initramfs bin/mr{submit,task,worker,coordinator} plugins/{wordcount,failing,stream}.so \
    test/{"$sandbox_tests",unit_worker_run} >initrd
  timeout 1200 qemu-system-aarch64 -machine virt -cpu neoverse-n1 -m 2G -nographic -nic none -no-reboot \
    -kernel "$source_dir/build/tools/aarch64/vmlinuz" -initrd initrd -append 'quiet panic=-1' </dev/null | tr -d '\r' >console.log
  says '^KernelPageSize: +16 kB' console.log
  says '^all steps have succeeded' console.log
  use x86
  run_locally "$plugins/wordcount.so" root/in.txt -o out -r 2
  same <(cd out && sha256sum part-*) <(grep -E '^[0-9a-f]{64}  part-' console.log)
  says 'SIGSEGV, write to address 0x10 in map' console.log
  says 'SIGTRAP, a trap in map' console.log
  says '^Seccomp:\s+2' console.log
  grep -E '^\[ +(PASSED|SKIPPED) ' console.log
}

run_cases
