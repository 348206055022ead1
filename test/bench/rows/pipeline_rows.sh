# shellcheck shell=bash disable=SC2154  # work, runs, bin, … come from scripts/bench
# The row pipelines: what `mrsubmit make` costs beyond its jobs. scripts/bench sources this file.

make_locally() { "$bin/mrsubmit" make --no-config -q --local=2 "$@" </dev/null; }

make_shards() { make_locally "$work/shards.toml" "$work/shards" -o "$work/lower" --until words; }
before_pipelines_first() {
  rm -rf "$work/lower"
  find "$work/shards" -name '*00' -exec mv -t "$work/later" {} +
}
pipelines_first() { make_shards; }
pipelines_unchanged() { make_shards; }
before_pipelines_more() { mv "$work"/later/* "$work/shards"; }
pipelines_more() { make_shards; }

# make_loop ROUNDS: each round is a map and a reduce task with one word.
make_loop() {
  printf '%s\n' '[stage.start]' 'plugin = "wordcount"' 'input = ["@input"]' '[stage.again]' 'plugin = "wordcount"' \
    'input = ["@start"]' "repeat = { replaces = \"start\", at-most = $1 }" >"$work/loop.toml"
  make_locally "$work/loop.toml" "$work/one" -o "$work/loop-$1"
}
before_pipelines_short() { rm -rf "$work/loop-1" "$work/loop-51"; }
pipelines_short() { make_loop 1; }
pipelines_long() { make_loop 51; }

row_pipelines() {
  need_text
  mkdir "$work/shards" "$work/later"
  split -d -a 5 -n l/10100 "$text" "$work/shards/"
  printf '%s\n' '[stage.words]' 'plugin = "wordcount"' 'input = ["@input"]' 'reducers = 0' 'compress-output = "zstd"' \
    'incremental = true' '[stage.all]' 'plugin = "wordcount"' 'input = ["@words"]' >"$work/shards.toml"
  alternate pipelines "$runs" first unchanged more
  printf 'a\n' >"$work/one"
  alternate pipelines "$runs" short long
  paste "$work/samples/pipelines."{long,short} | awk '{ print ($1 - $2) / 50 }' >"$work/samples/pipelines.round"
  report_value pipelines '10,000 unchanged files' s unchanged '< 1'
  report_ratio pipelines 'incremental, 1 % more files' more first 'its first run' '<= 0.03'
  report_value pipelines 'a round of a tiny job' s round '<= 0.05'
}
