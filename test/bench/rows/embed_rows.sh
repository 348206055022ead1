# shellcheck shell=bash disable=SC2034,SC2154  # used by, and set by, scripts/bench and engine_rows.sh
# The row `embed` of `scripts/bench --peers`; see engine_rows.sh. scripts/bench sources this file.
# All candidates call the class Encoder of the example, with equal batches, in one environment. The
# times of each include loading the model, and only those of Millrace include the start-up.

embed_sources=$root/test/bench/peers/embed
engine_names+=(loop daft_udf)
engine_versions[onnxruntime]=1.32.0
engine_titles+=([loop]='plain loop' [daft_udf]="Daft ${engine_versions[daft]}")
# Daft chooses the version of pyarrow, because it refuses that of the other rows.
embed_packages=("daft==${engine_versions[daft]}" tokenizers==1.0.1 huggingface_hub cloudpickle)

embed_tables() { "${embed_python[@]}" "$embed_sources/tables.py" "$@"; }

prepare_embed() {
  local option texts=1024
  for option in "${large_options[@]}"; do [[ $option != --set=texts=* ]] || texts=${option##*=}; done
  [[ $texts =~ ^[1-9][0-9]*$ ]] || stop "texts must be a whole number above 0, not '$texts'"
  need_engine onnxruntime || return 0
  embed_python=(env ORT_DISABLE_TELEMETRY=1 HF_HUB_DISABLE_TELEMETRY=1 "PATH=$bin:$PATH" "PYTHONPYCACHEPREFIX=$cache/bytecode"
    PYTHONDONTWRITEBYTECODE= "PYTHONPATH=$python_module:$root/apps/examples:$engine_sources"
    "$(engine_directory onnxruntime)/bin/python")
  # This also fills the cache of bytecode for the imports that Millrace is timed with.
  embed_model=$("${embed_python[@]}" -c 'import embed, onnxruntime, pyarrow; print(embed.model_folder(embed.Embed.model))' 2>"$work/log") || {
    leave_out embed "its model cannot be downloaded: $(tail -1 "$work/log")"
    return 0
  }
  inputs=("$cache/verses-$texts.parquet")
  make_once "${inputs[0]}" embed_tables texts "$root/data/kjv" "$texts" || stop "cannot make ${inputs[0]}" 1
  text_origin=${text_origin:-"text: $texts verses of data/kjv"}
  local command=("${embed_python[@]}" "$root/apps/examples/embed.py" "${inputs[0]}" "$work/ours" --model "$embed_model" --local 2)
  our_commands=${command[*]@Q}
}

# run_embed_peer ROW ENGINE
run_embed_peer() {
  run_candidate "$1" "$2" "${embed_python[@]}" "$embed_sources/$2.py" "$embed_model" "${inputs[0]}" "$work/theirs-$2"
}
