#!/usr/bin/env bash
# The quick checks that Millrace can be built and run on other systems. portable_test.sh has the slow ones.
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# symbols_of UND|defined FILE…: prints "NAME MINOR" for each symbol with a version GLIBC_2.MINOR.
symbols_of() {
  local filter=(grep -F '*UND*')
  [[ $1 == UND ]] || filter+=(-v)
  objdump -T "${@:2}" | "${filter[@]}" | sed -nE 's/.*[ (]GLIBC_2\.([0-9]+)[.0-9)]* +([^ ]+)$/\2 \1/p'
}

# Prints the symbols of glibc that these files use, and that a build with glibc 2.28 could not have. The
# version of a reference proves nothing: the linker takes the newest, and 2.34 gave one to all of libpthread.
# But glibc keeps every older version, so its libraries tell when a symbol first appeared.
missing_in_glibc_2_28() {
  local libraries
  # With the headers of glibc 2.28, the same source uses other symbols instead of these.
  local chosen_by_headers='^((f|l)?stat|fstatat)(64)?$|^__isoc23_|^__libc_single_threaded$|^pthread_(cond_clockwait|mutex_clocklock)$'
  chosen_by_headers+='|^__x86_get_cpuid_feature_leaf$'
  mapfile -t libraries < <(ldd "$bin/mrtask" | grep -oE '/[^ ]*/(lib[cm]\.so\.6|ld-linux[^ ]*)')
  comm -23 <(symbols_of UND "$@" | awk '$2 > 28 { print $1 }' | sort -u) \
    <(symbols_of defined "${libraries[@]}" | awk '$2 <= 28 { print $1 }' | sort -u) | { grep -vE "$chosen_by_headers" || true; }
}

case_glibc_symbols() {
  local component files
  for component in runtime parquet; do
    expect 0 cmake --install "$build_dir" --component "$component" --prefix installed
  done
  mapfile -t files < <(ls installed/bin/mr{submit,coordinator,worker,task} && find installed/lib -name '*.so*')
  says '^memcpy ' <(symbols_of UND "${files[@]}")
  same /dev/null <(missing_in_glibc_2_28 "${files[@]}")
}

case_glibc_symbols_are_told_apart() {
  cat >uses.c <<'END'
int closefrom(), gettid(), pthread_create();
int main(void) { return closefrom() + gettid() + pthread_create(); }
END
  cc -w uses.c -o uses 2>/dev/null || skip 'this glibc is older than 2.34'
  same <(printf '%s\n' closefrom gettid) <(missing_in_glibc_2_28 uses)
}

# If CMake used any part of these environments, it would fail or record the path in its cache.
case_active_conda_is_ignored() {
  local name
  mkdir -p {active,base}/{bin,conda-meta,lib/cmake/{glog,Parquet},lib/pkgconfig}
  for name in {active,base}/lib/cmake/{glog/glog,Parquet/Parquet}; do
    echo 'message(FATAL_ERROR "taken from conda")' >"${name}Config.cmake"
  done
  for name in cc c++ ld pkg-config; do ln -s /bin/false "active/bin/$name"; done
  printf '%s\n' 'Name: lz4' 'Description: lz4' 'Version: 9' "Libs: -L$work/active/lib" >active/lib/pkgconfig/liblz4.pc
  CONDA_PREFIX=$work/active PATH=$work/active/bin:$work/base/bin:$PATH CXX=$work/active/bin/c++ \
    CXXFLAGS="-isystem $work/active/include" CMAKE_PREFIX_PATH=$work/active PKG_CONFIG_PATH=$work/active/lib/pkgconfig \
    expect 0 cmake -S "$source_dir" -B build -G Ninja -DCMAKE_BUILD_TYPE=Release
  ! grep -E "$work/(active|base)" build/CMakeCache.txt build/build.ninja || fail 'the build uses conda'
  says 'LINK_FLAGS = -B/usr/bin' build/build.ninja
}

# A checkout without an environment, and a PATH without conda.
checkout_without_conda() {
  local name
  mkdir -p tree/scripts tools
  cp "$source_dir"/scripts/{quickstart,build-with-conda,wheel} tree/scripts/
  cp "$source_dir/environment.yml" tree/
  for name in bash dirname mkdir mktemp rm getconf; do ln -s "$(command -v "$name")" tools/; done
  unset MAMBA_EXE CONDA_EXE
}

# quickstart_on ID VERSION_ID
quickstart_on() {
  printf 'ID=%s\nVERSION_ID="%s"\n' "$1" "$2" >os-release
  # shellcheck disable=SC2016  # the inner shell expands
  unshare --map-root-user --mount sh -c 'mount --bind os-release /etc/os-release && PATH=$PWD/tools exec tree/scripts/quickstart'
}

case_quickstart_elsewhere() {
  local name
  unshare --map-root-user --mount true 2>/dev/null || skip 'file systems cannot be mounted here'
  checkout_without_conda
  expect 6 quickstart_on rocky 8.10
  says 'Install micromamba'
  expect 6 quickstart_on debian 11
  says 'Install micromamba'
  printf '#!/bin/sh\nexit 42\n' >tree/scripts/setup
  chmod +x tree/scripts/setup
  expect 42 quickstart_on debian 13
  for name in conda micromamba; do
    printf '#!/bin/sh\necho "%s $*" >&2\nexit 1\n' "$name" >"tools/$name"
    chmod +x "tools/$name"
    expect 6 quickstart_on ubuntu 22.04
    says "^$name env create .* --file environment.yml"
  done
}

case_wheel_says_what_it_will_need() {
  checkout_without_conda
  PATH=$work/tools expect 6 tree/scripts/wheel
  says 'needs micromamba or conda'
  ln -s /bin/true tools/dpkg-query
  PATH=$work/tools expect 6 tree/scripts/wheel
  says "will need $(getconf GNU_LIBC_VERSION)"
}

run_cases
