#!/usr/bin/env bash
# Jobs on a mock of S3 and STS (helpers/s3_mock.py) that behaves as Amazon and other stores may.
# shellcheck source=test/system/lib.sh disable=SC2119
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

for name in $(compgen -e | grep '^AWS_' || true); do unset "$name"; done
export AWS_EC2_METADATA_DISABLED=true AWS_ACCESS_KEY_ID=KEY AWS_SECRET_ACCESS_KEY=secret

put() {
  mkdir -p "$(dirname "s3/bucket/$1")"
  echo "$2" >"s3/bucket/$1"
}

# start_mock BEHAVIOUR…: serves what `put` has written, and in/x.txt. Every address that a program
# might ask is that of the mock.
start_mock() {
  command -v python3 >/dev/null || skip 'there is no python3'
  put in/x.txt 'a b a'
  mkdir -p "$HOME/.aws"
  rm -f s3/port s3/requests
  spawn mock python3 "$source_dir/test/system/helpers/s3_mock.py" "$work/s3" "$@"
  wait_for 20 'the mock listens' test -s s3/port
  AWS_ENDPOINT_URL=http://127.0.0.1:$(<s3/port)
  export AWS_ENDPOINT_URL AWS_ENDPOINT_URL_STS=$AWS_ENDPOINT_URL AWS_EC2_METADATA_SERVICE_ENDPOINT=$AWS_ENDPOINT_URL
}

# words CODE ARGUMENT…: a local word count must end with this exit code.
words() { expect "$1" timeout 25 "$bin/mrsubmit" run --local=1 wordcount "${@:2}"; }
has_result() { same <(mr cat "$1" | sort) <(printf 'a\t2\nb\t1\n'); }
reads() {
  rm -rf out
  words 0 "${1:-s3://b/in/x.txt}" -o out
  has_result out
}
# The job leaves its output, and neither temporary objects nor open uploads.
reads_and_writes() {
  words 0 s3://b/in -r 1 -o s3://b/out
  has_result s3://b/out
  same s3/state <(printf '%s\n' in/x.txt out/_SUCCESS out/part-r-00000)
}
# signed_by 'KEY REGION': all requests to the bucket since the last call were signed like this.
signed_by() {
  same <(awk '$3 ~ "^/b" { print $4, $5 }' s3/requests | sort -u) <(echo "$1")
  : >s3/requests
}
without_keys() { unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY; }
with_web_identity() {
  without_keys
  echo token >token
  export AWS_WEB_IDENTITY_TOKEN_FILE=$work/token AWS_ROLE_ARN=arn:aws:iam::1:role/WEB
}
# A program that prints keys with the id of its argument.
write_key_program() {
  cat >'print keys' <<'TEXT'
#!/bin/sh
echo "{\"Version\": 1, \"AccessKeyId\": \"$1\", \"SecretAccessKey\": \"s\"}"
TEXT
  chmod +x 'print keys'
}

# ---- answers -------------------------------------------------------------------------------------

case_csv_with_wrong_guesses() {
  local files=$source_dir/test/system/helpers/csv_files.py
  command -v python3 >/dev/null || skip 'there is no python3'
  mkdir -p s3/bucket
  python3 "$files" make s3/bucket/hard 1
  start_mock
  expect 0 mr run --local=2 "$plugins/formats.so:CopiedRows" s3://b/hard -o s3://b/out --split-size 1500
  same <(mr cat s3://b/out | sort) <(python3 "$files" read s3/bucket/hard | sort)
  if grep -Ev '^(in/|hard/|out/_SUCCESS$|out/part-m-)' s3/state; then fail 'a wrong attempt has left something'; fi
}

case_empty_pages() { start_mock empty-pages; reads_and_writes; }
case_no_batch_delete() { start_mock no-batch-delete; reads_and_writes; }
case_object_lock_and_damaged_bodies() { start_mock object-lock; reads_and_writes; }
case_wrong_clock() { start_mock clock-ahead; reads; }
case_policy_for_some_prefixes() { start_mock prefix-policy; reads_and_writes; }
case_short_ranges() { start_mock short-ranges; reads_and_writes; }
case_list_without_sizes() { start_mock no-sizes; reads s3://b/in/; }
case_head_without_length() { start_mock no-length; reads; }
case_lost_upload_ids() { start_mock loses-upload-ids; reads_and_writes; }
case_conflict_at_completion() { start_mock conflict; reads_and_writes; }

case_lasting_conflict() {
  start_mock lasting-conflict
  words 1 s3://b/in -r 1 -o s3://b/out --max-attempts 1
  says 'ConditionalRequestConflict'
  same <(grep -v '^out/\.millrace/kept/' s3/state) <(printf '%s\n' in/x.txt 'upload out/part-r-00000')
  expect 0 mr gc s3://b/out
  same s3/state <(echo in/x.txt)
}

case_keys_with_any_character() {
  put $'odd/\001 +%41ü' a
  put 'odd/b' 'a b'
  start_mock
  reads s3://b/odd/
}

case_unpacked_object_is_refused() {
  start_mock unpacks
  words 6 s3://b/in/x.txt -o out; says 'does not tell its size.*Content-Encoding'
  words 6 s3://b/in/ -o out; says 'does not tell its size'
}

case_ignored_range_is_named() {
  put big.txt "$(seq 100000)"
  start_mock ignores-range
  if mr run --local=1 wordcount s3://b/big.txt -o out --split-size 256Ki --max-attempts 1 2>err.txt; then fail 'the job succeeded'; fi
  says 'range of bytes'
}

case_change_is_noticed_without_if_match() {
  start_mock changes
  if mr run --local=1 wordcount s3://b/in/x.txt -o out 2>err.txt; then fail 'the job succeeded'; fi
  says 'changed since'
}

case_refused_head_names_the_reason() {
  start_mock
  AWS_ACCESS_KEY_ID=UNKNOWN words 6 s3://b/in/x.txt -o out
  says 's3://b/in/x.txt: access denied \(403 InvalidAccessKeyId'
}

# ---- settings ------------------------------------------------------------------------------------

case_public_bucket() {
  start_mock public
  without_keys
  MR_S3_ANONYMOUS=False words 6 s3://b/in/x.txt -o out; says 'MR_S3_ANONYMOUS=true'
  MR_S3_ANONYMOUS=true reads
  printf '[s3.b]\nanonymous = true\n' >mr.toml
  reads
}

case_encryption_and_requester_pays() {
  start_mock kms requester-pays
  printf '[s3.b]\nencryption = "aws:kms"\nkms-key = "alias/k"\nrequester-pays = true\n' >mr.toml
  reads_and_writes
  rm mr.toml
  MR_S3_ENCRYPTION=kms words 2 s3://b/in -o out; says 'MR_S3_ENCRYPTION: s3.encryption'
}

# ---- credentials ---------------------------------------------------------------------------------

case_profile_with_region_and_roles() {
  start_mock
  without_keys
  printf '[default]\naws_access_key_id=BASE\naws_secret_access_key=s\n' >"$HOME/.aws/credentials"
  cat >"$HOME/.aws/config" <<'TEXT'
[default]
region = eu-west-3
role_arn = arn:aws:iam::1:role/FIRST
source_profile = default
TEXT
  reads
  says '^200 POST / BASE eu-west-3$' s3/requests
  signed_by 'FIRST eu-west-3'
}

case_missing_profile_is_refused() {
  start_mock
  MR_S3_PROFILE=misspelt words 6 s3://b/in -o out; says 'profile "misspelt".*s3.profile'
  with_web_identity
  AWS_PROFILE=misspelt words 6 s3://b/in -o out; says 'profile "misspelt".*AWS_PROFILE'
  [[ ! -e s3/requests ]]
}

case_credential_process() {
  start_mock
  without_keys
  write_key_program
  printf '[default]\ncredential_process = "%s" PROCESS\n' "$work/print keys" >"$HOME/.aws/config"
  reads
  signed_by 'PROCESS us-east-1'
}

# A task may be able to write the worker's AWS config, and so plant a credential_process.
case_worker_runs_no_command_that_appears_later() {
  start_mock
  start_coordinator
  mkdir -p worker-home/.aws
  HOME=$work/worker-home start_worker w1
  wait_for 20 'the worker is ready' grep -q 'ready as' w1.log
  printf '[profile p]\ncredential_process = touch %s\n' "$work/ran" >worker-home/.aws/config
  echo '[profile p]' >"$HOME/.aws/config"
  MR_S3_PROFILE=p expect 1 mr run wordcount s3://b/in -o out --max-attempts 1
  says 'restart the worker'
  [[ ! -e ran ]]
}

case_busy_sts() { start_mock sts-busy; with_web_identity; reads; }

case_worker_waits_for_sts() {
  start_mock sts-fails
  start_coordinator
  with_web_identity
  start_worker w1
  AWS_ACCESS_KEY_ID=KEY AWS_SECRET_ACCESS_KEY=s expect 0 mr run wordcount s3://b/in -o out --max-attempts 1
  has_result out
}

case_metadata_service() {
  start_mock metadata-busy metadata-v1
  without_keys
  AWS_EC2_METADATA_DISABLED=True words 6 s3://b/in -o out; says 'no S3 credentials on this machine'
  [[ ! -e s3/requests ]]
  AWS_EC2_METADATA_DISABLED=false reads
  signed_by 'MACHINE us-east-1'
}

case_ca_bundle() {
  command -v openssl >/dev/null || skip 'there is no openssl'
  mkdir s3
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=mock \
    -addext subjectAltName=IP:127.0.0.1 -keyout s3/key.pem -out s3/certificate.pem 2>openssl.txt
  start_mock tls
  AWS_ENDPOINT_URL=${AWS_ENDPOINT_URL/http/https}
  AWS_ENDPOINT_URL_STS=$AWS_ENDPOINT_URL
  words 6 s3://b/in -o out; says 'certificate'
  with_web_identity
  AWS_CA_BUNDLE=s3/certificate.pem reads
  SSL_CERT_FILE=$work/s3/certificate.pem reads
}

run_cases
