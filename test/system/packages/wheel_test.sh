#!/usr/bin/env bash
# The wheel: made from the build at hand, installed in a new virtual environment, and used. With MR_FULL,
# pip also builds it from a repository, and it is used in a bare Debian 12 with three versions of Python.
full=${MR_FULL:-}
own_home=("HOME=$HOME" "XDG_CONFIG_HOME=${XDG_CONFIG_HOME:-$HOME/.config}" ${LC_ALL+"LC_ALL=$LC_ALL"})
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
# shellcheck source=test/system/packages/bare_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/bare_lib.sh"

text=/usr/share/common-licenses/GPL-3
unset PYTHONPATH PYTHONPYCACHEPREFIX
export PYTHONDONTWRITEBYTECODE=1

# A case has an empty home directory, but pip, ccache and micromamba need the user's settings and caches.
# ccache also shares nothing between locales.
at_home() { env -u LC_ALL "${own_home[@]}" "$@"; }

# install_in DIRECTORY ARGUMENT…: makes a virtual environment, and runs `pip install` for it.
install_in() {
  python3 -m venv --without-pip "$1"
  at_home python3 -m pip --python "$1/bin/python" install --no-compile "${@:2}"
}

# use DIRECTORY: as if this environment were active. Sets $engine to the prefix of its engine.
use() {
  export PATH=$1/bin:/usr/bin:/bin
  bin=$1/bin
  engine=$(python -m millrace_engine)
}

counts_words() {
  expect 0 mrsubmit run --local wordcount "$text" -o words
  same <(wordcount_oracle "$text") <(sorted_parts words)
}

counts_words_in_python() {
  echo 'to be or not to be' >text
  expect 0 "$@" text -o by-python
  same <(wordcount_oracle text) <(sorted_parts by-python)
}

builds_and_runs_a_plugin() {
  expect 0 mrsubmit new my_words
  # The project's own test would take longer to compile than all of this script runs.
  sed -n '/^next:$/,$ s/^  //p' out.txt | grep -v '^ctest' | sed 's/^cmake --build build.*/& --target my_words/' >next.sh
  CXXFLAGS=-O0 expect 0 bash -ex next.sh
  same <(wordcount_oracle my_words/sample/*) <(sorted_parts my_words/out)
  says "^mr_DIR:PATH=$engine/" my_words/build/CMakeCache.txt
}

has_parquet() { [[ -e $build_dir/lib/millrace/parquet/parquet.so ]]; }

# write_example DIRECTORY: a job that reads Parquet, with its input and a check of its result.
write_example() {
  cat >"$1/crawl.py" <<'END'
import os, pyarrow, pyarrow.parquet
os.mkdir("crawl")
urls = ["http://a.example/1", "http://b.example/", "http://a.example/2"]
pyarrow.parquet.write_table(pyarrow.table({"url": urls, "text": ["one", "three", "four"]}), "crawl/0.parquet")
END
  cat >"$1/hosts.py" <<'END'
import millrace

class Hosts(millrace.Job):
    columns = ["url", "text"]
    def map(self, row):
        yield row["url"].split("/")[2], len(row["text"])
    reduce = millrace.Sum

result = millrace.make(Hosts, "crawl/", "hosts", local=True)
print(result.to_pandas().sort_values("key").to_csv(index=False), end="")
END
}
example_was_right() { same <(printf '%s\n' key,value a.example,7 b.example,5) out.txt; }

# runs_example ENVIRONMENT: PATH has another mrsubmit, and not that of the environment.
runs_example() {
  local tools=$source_dir/build/tools
  [[ -e $tools/python-jobs/versions ]] || skip 'pandas is missing; scripts/setup --tests gets it'
  write_example .
  mkdir other
  ln -s /bin/false other/mrsubmit
  export PATH=$work/other:/usr/bin:/bin
  PYTHONPATH=$tools/python "$1/bin/python" crawl.py
  PYTHONPATH=$tools/python:$tools/python-jobs expect 0 "$1/bin/python" hosts.py
  example_was_right
}

# ---- the wheel of this build ---------------------------------------------------------------------

case_counts_words() {
  use "$venv"
  counts_words
  expect 0 mrsubmit --version
  says " $(python -c 'import importlib.metadata as m; print(m.version("millrace-mr"))') " out.txt
  expect 0 mr-slurm --print-script
  same out.txt <(echo "$engine/bin/mr-slurm")
}

case_module_finds_its_engine() {
  has_parquet || skip 'this build lacks Apache Arrow'
  runs_example "$venv"
}

case_cluster() {
  use "$venv"
  start_coordinator --http off
  start_worker w1
  counts_words_in_python python "$engine/share/millrace/python/examples/words.py"
  [[ $(readlink "/proc/$worker/exe") == "$engine/bin/mrworker" ]] || fail 'the launcher has stayed'
  stop_cluster
}

# Python ignores two signals, and in the C locale it sets a variable.
case_launcher_leaves_no_trace() {
  cp -r "$venv"/lib/python*/site-packages/millrace_engine/__init__.py millrace_engine.py
  mkdir bin
  printf '%s\n' '#!/bin/sh' 'grep SigIgn /proc/self/status; env; printf "[%s]" "$@"' >bin/mrsubmit
  chmod +x bin/mrsubmit
  local command=(env -i --default-signal PYTHONPATH="$work" 'ODD=a=b')
  same <("${command[@]}" bin/mrsubmit 'a b' '' $'\xff') <("${command[@]}" "$venv/bin/mrsubmit" 'a b' '' $'\xff')
}

# Whatever an installation has for running and writing jobs, the wheel has too.
case_contents() {
  local component
  use "$venv"
  for component in runtime dev python parquet; do
    expect 0 cmake --install "$build_dir" --component "$component" --prefix installed
  done
  list() { (cd "$1" && find -L include lib/{millrace,cmake,pkgconfig} share/millrace -type f | sort); }
  same <(list installed | grep -vE '^share/millrace/python/(millrace|pyproject)') <(list "$engine")
  same <(ls -I __pycache__ "$source_dir/apps/sdk/python/millrace") <(ls "$engine/../millrace")
  [[ -e $engine/../millrace/py.typed ]] || fail 'no py.typed'
  [[ $wheel == */millrace_mr-*-py3-none-manylinux_*.whl ]] || fail "the name is $wheel"
  # pip does not check RECORD, but other installers do.
  python - "$wheel" <<'END'
import base64, csv, hashlib, sys, zipfile
wheel = zipfile.ZipFile(sys.argv[1])
(record,) = (name for name in wheel.namelist() if name.endswith("/RECORD"))
listed = {name: digest for name, digest, _ in csv.reader(wheel.read(record).decode().splitlines())}
assert sorted(listed) == sorted(wheel.namelist()), set(listed) ^ set(wheel.namelist())
for name in set(listed) - {record}:
    digest = base64.urlsafe_b64encode(hashlib.sha256(wheel.read(name)).digest()).rstrip(b"=")
    assert listed[name] == "sha256=" + digest.decode(), name
END
}

case_libraries_and_licences() {
  local file libraries licenses source
  use "$venv"
  libraries=${engine%/*}/millrace_mr.libs
  licenses=$(echo "${engine%/*}"/millrace_mr-*.dist-info/licenses)
  # The system provides only the C and C++ runtimes, and zlib.
  ldd "$engine"/bin/mr{submit,coordinator,worker,task} "$engine"/lib/millrace/*/*.so "$libraries"/lib{curl.so.4,ssl.so.3} >ldd.txt
  ! grep -F ' => ' ldd.txt | grep -vF " => $venv/" |
    grep -vE "^${tab}lib(c|m|dl|rt|pthread|resolv|stdc\+\+|gcc_s|z)\.so\.[0-9]+ => /" || fail 'the wheel needs libraries of the system'
  for file in "$libraries"/*; do
    source=$(grep -F ": ${file##*/}" "$licenses/bundled/README") || fail "no licence for $file"
    says '[Cc]opyright' "$licenses/bundled/${source%% *}.copyright"
  done
  says 'Niels Lohmann' "$licenses/bundled/nlohmann-json3.copyright"
  says 'Chart.js Contributors' "$licenses/bundled/node-chart.js.copyright"
  says 'LESSER GENERAL' "$licenses/bundled/common-licenses/LGPL-2.1"
  same "$source_dir/LICENSE" "$licenses/LICENSE"
  ! has_parquet || says 'Apache Arrow' "$engine/share/doc/millrace-parquet/arrow/NOTICE.txt"
}

# The bundled libcurl is Debian's, but other distributions keep their certificates elsewhere.
case_certificates() {
  unshare --map-root-user --mount true 2>/dev/null || skip 'file systems cannot be mounted here'
  use "$venv"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test \
    -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out certificate.pem 2>/dev/null
  cat >store.py <<'END'
import http.server, ssl
class Refuse(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_error(403)
    do_HEAD = do_GET
server = http.server.HTTPServer(("127.0.0.1", 0), Refuse)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("certificate.pem", "key.pem")
server.socket = context.wrap_socket(server.socket, server_side=True)
print(server.server_port, flush=True)
server.serve_forever()
END
  spawn store python store.py
  wait_for 20 'the store listens' test -s store.log
  mkdir -p etc/pki/tls/certs
  cp /etc/passwd /etc/group etc/
  ask_store() {
    ! unshare --map-root-user --mount sh -c 'mount --bind etc /etc && exec "$@"' sh \
      env -i HOME="$HOME" LD_DEBUG=files LD_DEBUG_OUTPUT=loaded AWS_EC2_METADATA_DISABLED=true AWS_ACCESS_KEY_ID=id \
      AWS_SECRET_ACCESS_KEY=secret AWS_ENDPOINT_URL="https://127.0.0.1:$(head -n 1 store.log)" \
      "$bin/mrsubmit" cat s3://bucket/key 2>err.txt || fail 'the store refuses everything'
  }
  ask_store
  says certificate
  ! grep ' /bucket' store.log || fail 'an unknown certificate was trusted'
  cp certificate.pem etc/pki/tls/certs/ca-bundle.crt
  ask_store
  says ' /bucket' store.log
  says 'calling init: .*/millrace_mr.libs/libcurl.so.4' <(cat loaded.*)
}

case_libraries_of_inputs() {
  use "$venv"
  printf '>a\nb\n' >a.fa && tar -cf a.tar a.fa
  LD_DEBUG=files LD_DEBUG_OUTPUT=$PWD/loaded expect 0 mrsubmit run --local=1 wordcount a.tar \
    --members a.fa --input-format 'start:^>' -r 1 -o -
  same out.txt <(printf '%s\t1\n' a b)
  for name in archive pcre2; do says "calling init: .*/millrace_mr.libs/lib$name" <(cat loaded.*); done
}

case_plugin_in_cpp() {
  use "$venv"
  builds_and_runs_a_plugin
  guide_block install.md flags.sh
  echo '#include <mr/mr.hpp>' >wordcount.cpp
  expect 0 bash -c "$(<flags.sh) -E"
  says "\"$engine/include/mr/mr.hpp\"" wordcount.so
}

# ---- pip builds ----------------------------------------------------------------------------------

case_module_alone() {
  expect 0 install_in env "$source_dir/apps/sdk/python"
  same <(cd env/lib/python*/site-packages && echo *) <(echo "millrace millrace_mr_sdk-$(cut -d- -f2 <<<"${wheel##*/}").dist-info")
  same <(ls -I __pycache__ "$source_dir/apps/sdk/python/millrace") <(ls env/lib/python*/site-packages/millrace)
  PATH=$bin:$PATH counts_words_in_python env/bin/python "$source_dir/apps/sdk/python/examples/words.py" --local
}

case_missing_library() {
  mkdir nothing
  PKG_CONFIG_LIBDIR=$work/nothing expect 1 install_in env --config-settings "build-dir=$work/build" "$source_dir"
  says "Package 'lib[a-z]+'.* not found"
  says 'run scripts/setup in a checkout'
}

case_from_a_repository() {
  needs_full
  command -v git >/dev/null || skip 'there is no git'
  mkdir repository
  tar -c -C "$source_dir" --exclude=./build --exclude=./.git . | tar -x -C repository
  git -C repository init -q
  git -C repository add -A
  git -C repository -c user.name=test -c user.email=test@millrace.invalid commit -q -m 'The sources'
  expect 0 install_in "$work/env" --config-settings "build-dir=$work/build" "git+file://$work/repository"
  says ' -O1 ' build/build.ninja
  ! grep -q ' -Og ' build/build.ninja || fail 'pip has compiled code with -Og'
  rm -rf repository build
  use "$work/env"
  counts_words
  builds_and_runs_a_plugin
  runs_example "$work/env"
}

# ---- a bare system -------------------------------------------------------------------------------

needs_system_with_python() {
  has_parquet || skip 'this build lacks Apache Arrow'
  needs_system
  expect 0 apt install python3-venv
  [[ -z $(compgen -G "$system/usr/lib/*/lib[zc][mu][qr]*") ]] || fail 'the system has ZeroMQ or libcurl'
}

# works_in_system PYTHON DOWNLOAD_COMMAND…: an ordinary user installs the wheel, without a network.
works_in_system() {
  local home
  home=$(mktemp -d "$system/tmp/ann.XXXXXX")
  chmod 777 "$home"
  expect 0 at_home "${@:2}" --only-binary :all: --dest "$home/wheels" "${wheel}[arrow]" pandas
  write_example "$home"
  network=(--net)
  # shellcheck disable=SC2016  # the inner shell expands
  local as_user=(as 1234:1234 sh -ec 'cd "$0"; eval "$1"' "${home#"$system"}")
  expect 0 "${as_user[@]}" "$1 -m venv env; env/bin/pip install --no-compile --no-index --find-links wheels 'millrace-mr[arrow]' pandas"
  expect 0 "${as_user[@]}" ". env/bin/activate; mrsubmit run --local wordcount $text -o words; python --version"
  cat out.txt
  same <(wordcount_oracle "$system$text") <(sorted_parts "$home/words")
  expect 0 "${as_user[@]}" 'env/bin/python crawl.py; env/bin/mrsubmit run --local wordcount crawl --columns text -o from-parquet'
  same <(printf '%s\t1\n' four one three) <(sorted_parts "$home/from-parquet")
  expect 0 "${as_user[@]}" 'env/bin/python hosts.py'
  example_was_right
  rm -rf "$home"
}

case_bare_debian() {
  needs_system_with_python
  works_in_system python3 python3 -m pip download --python-version 3.11
}

# with_conda_python NAME PACKAGE
with_conda_python() {
  needs_system_with_python
  command -v micromamba >/dev/null || skip 'there is no micromamba'
  expect 0 at_home micromamba create -y -q -p "$system/opt/$1" --override-channels -c conda-forge "$2" pip
  works_in_system "/opt/$1/bin/python" "$system/opt/$1/bin/python" -m pip download
}
case_oldest_python() { with_conda_python oldest python=3.9; }
case_newest_python() { with_conda_python newest python; }

shared=$(mktemp -d "$original_tmpdir/mr-wheel.XXXXXX")
trap 'rm -rf "$shared"' EXIT
system=$shared/system venv="$shared/an environment"
python3 -m pip download -q --retries 1 --dest "$shared/wheels" cloudpickle || skip 'pip cannot reach its index'
wheel=$("$source_dir/scripts/wheel" --fast --build "$build_dir" --out "$shared/wheels")
install_in "$venv" -q --no-index --find-links "$shared/wheels" "$wheel"
run_cases
