# shellcheck shell=bash disable=SC2034,SC2154  # used by, and set by, scripts/bench and engine_rows.sh
# The group `corpus` of `scripts/bench --peers`; see engine_rows.sh. scripts/bench sources this file.
# Millrace reads the whole input. A peer would need up to an hour for it, so it gets a sample, and
# its times are scaled up. Their results differ by design; test/corpus compares them.

# resized_corpus sample|copies N [gzip]: sets $corpus to a directory with the output of resize.py.
resized_corpus() {
  corpus=$cache/corpus-$1-$2${3:+-$3}
  [[ ! -e $corpus ]] || return 0
  say "making ${corpus##*/}"
  /usr/bin/python3 "$root/test/corpus/resize.py" "$1" "$2" "$cache/linux-docs" "$work/corpus"
  [[ -z ${3:-} ]] || gzip -4n "$work"/corpus/*
  mv "$work/corpus" "$corpus"
}

# add_corpus N [gzip]: Millrace gets 1 GB (55 MB if quick), and the peer one page in N of 55 MB.
# Returns 1 if the text is not available.
add_corpus() {
  local copies=19
  [[ $size != quick ]] || copies=1
  "$root/test/corpus/linux-docs" "$cache/linux-docs" >/dev/null || {
    leave_out "${row#engines_}" 'apt-get cannot download its text'
    return 1
  }
  resized_corpus sample "$@"
  peer_sample=$corpus
  resized_corpus copies "$copies" "${@:2}"
  inputs=("$corpus")
  text_origin=${text_origin:-'text: linux-doc-6.1 and linux-doc-6.12'}
  title+=" (the peer's times are scaled up from $(megabytes "$peer_sample") MB)"
}

corpus_bytes() { du -bc "$1"/* | awk 'END { print $1 }'; }

# run_on_sample ROW ENGINE: the engine's program measures its own times, without its start-up.
run_on_sample() {
  local wall processor memory
  prepare_machine
  HOME=$work "$peers/tree_use" "$work/use" timeout 3600 "$(engine_directory "$2")/bin/python" \
    "$engine_sources/$2_peer.py" "$query" "$peer_sample" "$work/theirs-$2" >"$work/log" 2>&1 </dev/null || return 1
  read -r _ _ memory <"$work/use"
  read -r wall processor < <(awk -v all="$(corpus_bytes "${inputs[0]}")" -v part="$(corpus_bytes "$peer_sample")" \
    '{ print $1 * all / part, $2 * all / part }' "$work/theirs-$2/seconds")
  sample "$1" "$2.wall" "$wall"
  sample "$1" "$2.processor" "$processor"
  sample "$1" "$2.memory" "$memory"
}

add_dedup() { our_commands+="${bin@Q}/mrsubmit make --no-config -q --local=2 dedup ${inputs[0]@Q} -o ${work@Q}/ours $*"$'\n'; }

prepare_dedup() { ! add_corpus 12 || add_dedup; }
prepare_dedup_spaces() { ! add_corpus 4 || add_dedup; }
prepare_dedup_daft() { ! add_corpus 1 || add_dedup; }
prepare_dedup_gzip() { ! add_corpus 4 gzip || add_dedup --compress-output gzip; }

# Without these two rules, most documents reach the expensive ones.
prepare_quality() {
  ! add_corpus 24 || add_job quality "${inputs[0]}" -P min_alphabetic=0 -P min_stop_words=0 -o "$work/ours"
}
