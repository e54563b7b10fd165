#!/bin/sh
# Runs a command while leading an election, by Tenure's HTTP lease API. Needs curl, setsid and Linux; no jq.
#
#   lease.sh http://127.0.0.1:7654 billing worker-1 ./charge-invoices.sh
#
# It waits for the lease, runs the command with TENURE_TERM (the fencing token) and TENURE_ATTEMPT in its environment, sends
# the heartbeats, and resigns when the command has ended. When the lease is about to expire, or is lost, the command gets
# TERM. Once it has exited, so does each process that it has left in its session. All get KILL at the end of the lease.
# After TERM or a hand-over, heartbeats continue for up to 25 s while the command finishes.
# TENURE_FENCE is an item for TransactWriteItems, as JSON. Send such transactions one at a time, and repeat one that only
# TransactionConflict has cancelled. The lease API's transient errors are reported, and retried with a backoff.
# Processes that the command leaves in its session get 25 s to end, and are then killed, which is a failure. If this script is
# killed, so is that session. The command has no terminal, and Ctrl-Z has no effect.
#
# LEASE_MS (default 10000). TENURE_TOKEN: the agent's token; of an agent on this machine it is read from the agent's own file, or
# from TENURE_AGENT_TOKEN_FILE. SIGN=aws: signs the requests for a function URL in AWS_REGION (curl 7.75 or later), with the keys in
# the environment, or else those that AWS CLI 2 has at the start. CURL_OPTIONS: more options for curl. No secret shows in a list of processes.
set -u
[ $# -ge 4 ] || { echo "usage: lease.sh URL ELECTION ID COMMAND [ARGUMENT ...]" >&2; exit 64; }
base=${1%/}/elections/$2 id=$3
shift 3
case $id in *[!A-Za-z0-9._-]*) echo "lease.sh: the id must be letters, digits, '.', '_', '-', but is '$id'" >&2; exit 64 ;; esac
[ -r /proc/uptime ] || { echo "lease.sh: it needs Linux, for /proc/uptime. Elsewhere, use the Python client" >&2; exit 69; }
command -v setsid >/dev/null || { echo "lease.sh: it needs setsid, to stop all of the command's processes. Install util-linux" >&2; exit 69; }
[ -e /proc/$$/fd/0 ] || exec </dev/null
# The lines of a curl configuration that signs requests. Call it in a subshell, which keeps the keys from the command.
aws_signing() {
  [ -n "${AWS_REGION:-}" ] || { echo "lease.sh: SIGN=aws needs AWS_REGION, the Region of the function URL" >&2; exit 1; }
  [ -n "${AWS_ACCESS_KEY_ID:-}" ] || eval "$(aws configure export-credentials --format env)"
  if [ -z "${AWS_ACCESS_KEY_ID:-}" ] || [ -z "${AWS_SECRET_ACCESS_KEY:-}" ]; then
    echo "lease.sh: SIGN=aws found no keys: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or sign in with AWS CLI 2" >&2
    exit 1
  fi
  echo "aws-sigv4 = \"aws:amz:$AWS_REGION:lambda\""
  echo "user = \"$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY\""
  [ -z "${AWS_SESSION_TOKEN:-}" ] || echo "header = \"x-amz-security-token: $AWS_SESSION_TOKEN\""
}
signing=
[ "${SIGN:-}" != aws ] || signing=$(aws_signing) || exit 64
lease_ms=${LEASE_MS:-10000}
renew_ms=$((lease_ms * 3 / 10)) step_down_ms=$((lease_ms / 10)) drain_ms=25000
timeout_ms=$((renew_ms * 9 / 10)) # a slow reply still counts
resign_ms=3000                    # for how long a failed release is repeated
refusals=6                        # how often a 403 is retried if the keys have worked before
failures=0
seconds() { printf '%d.%03d' $(($1 / 1000)) $(($1 % 1000)); }
# For each request, because the agent creates its token when it first starts. A token is visible ASCII, so `tr` drops
# only white space, a byte order mark and the zero bytes of UTF-16.
read_token() {
  token=${TENURE_TOKEN:-}
  case $base in http://127.0.0.1[:/]* | http://localhost[:/]* | http://\[::1\][:/]*)
    [ -n "$token" ] || token=$(cat "${TENURE_AGENT_TOKEN_FILE:-${HOME:-}/.tenure/agent-token}" 2>/dev/null | LC_ALL=C tr -cd '!-~') ;;
  esac
}

# Both clocks, in ms. /proc/uptime keeps counting while the machine sleeps.
clocks() {
  read -r up _ </proc/uptime
  mono=${up%.*}${up#*.}0
  wall=$(date +%s%3N)
}
# The time since the last heartbeat was sent: the larger of the two clocks' readings.
elapsed() {
  clocks
  by_mono=$((mono - stamp_mono)) by_wall=$((wall - stamp_wall))
  [ "$by_mono" -ge "$by_wall" ] && age=$by_mono || age=$by_wall
}
# POST WHAT BODY TIMEOUT_MS: the status in $status (000 without a whole answer of the API), the answer in $answer.
post() {
  read_token
  # CURL_OPTIONS is split into words on purpose.
  # shellcheck disable=SC2086
  answer=$(printf '%s' "$2" | curl -sS --max-time "$(seconds "$3")" -w '\n%{http_code}' -X POST -H 'content-type: application/json' \
    -H @/dev/fd/3 --config /dev/fd/4 ${CURL_OPTIONS:-} --data-binary @- "$base/$1" 2>/dev/null 3<<HEADER 4<<SIGNING
${token:+authorization: Bearer $token}
HEADER
$signing
SIGNING
  )
  curl_exit=$?
  # With curl's --fail, 22 stands for an answer whose status is 400 or more.
  [ $curl_exit = 0 ] || [ $curl_exit = 22 ] || answer="curl ended with exit code $curl_exit
000"
  status=${answer##*
}
  case $status:$answer in 200:*'"term":'[0-9]*'}'*) ;; 200:*) status=000 ;; esac
  [ "$status" = 401 ] || return 0
  refused=$token
  read_token
  [ "$token" = "$refused" ] || post "$@" # the agent has started just now
}
number() { printf '%s' "$answer" | sed -n 's/.*"'"$1"'":\([0-9]*\).*/\1/p'; }
# The leader's value may have fields of the same names. It comes after the code, and before the version.
code() { printf '%s' "${answer#*\"code\":\"}" | sed -n '1s/^\([A-Za-z]*\)".*/\1/p'; }
version() { printf '%s' "$answer" | sed -n 's/.*"version":"\([0-9a-z.]*\)".*/\1/p'; }
# An election's fence has no braces in its strings, so counting them finds its end.
fence() {
  printf '%s' "$answer" | awk 'sub(/.*"fence":[{]/, "{") {
    for (at = 1; at <= length($0); at++) {
      depth += (substr($0, at, 1) == "{") - (substr($0, at, 1) == "}")
      if (depth == 0) { print substr($0, 1, at); exit }
    }
  }'
}
is_transient() { case $status in 000 | 408 | 409 | 429 | 5??) ;; *) return 1 ;; esac; }
# FAILED WHAT LONGEST_MS: reports the last request, and sets $delay_ms, which doubles with each failure and has jitter.
failed() {
  printf 'lease.sh: %s failed (status %s): %.300s\n' "$1" "$status" "$(printf '%s' "${answer%???}" | tr -d '[:cntrl:]')" >&2
  delay_ms=$((250 << (failures < 4 ? failures : 4)))
  delay_ms=$(((delay_ms < $2 ? delay_ms : $2) * (768 + $(od -An -N1 -tu1 /dev/urandom)) / 1024))
  failures=$((failures + 1))
}
pause() { sleep "$(seconds "$delay_ms")"; }
new_attempt() { attempt=$(od -An -N12 -tx1 /dev/urandom | tr -d ' \n'); }
mine() { printf '{"id":"%s","term":%s,"attempt":"%s","beat":%s}' "$id" "$term" "$attempt" "$beat"; }

# HEARTBEAT TIMEOUT_MS: sends one. The lease counts from before the request, and only if the response is 200.
heartbeat() {
  clocks
  sent_mono=$mono sent_wall=$wall beat=$((beat + 1))
  post heartbeat "$(mine)" "$1"
  case $status:$(code) in
    200:*)
      stamp_mono=$sent_mono stamp_wall=$sent_wall hold_ms=$(number holdMs) failures=0
      # An operator has challenged the leader, perhaps naming a successor.
      case $answer in *'"yields":true'*) why=${why:-yielded} heir=$(printf '%s' "$answer" | sed -n 's/.*"to":"\([^"\\]*\)".*/\1/p') ;; esac
      ;;
    409:LeadershipLost) why=superseded ;;
    *) failed heartbeat $((renew_ms / 3)); return 1 ;;
  esac
}

resign() {
  clocks
  last_mono=$((mono + resign_ms)) failures=0
  while :; do
    beat=$((beat + 1))
    body=$(mine)
    [ -z "$heir" ] || body="${body%?},\"to\":\"$heir\"}"
    post resign "$body" "$timeout_ms"
    [ "$status" = 200 ] && return
    failed resign 1000
    clocks
    is_transient && { [ $failures -lt 3 ] || [ "$mono" -lt $last_mono ]; } || return
    pause
  done
}

# The server watches a leader only during one request. A longer lease is timed here, from after the first answer with its
# version to before the next request, less the clock's resolution.
seen() {
  [ -n "$seen_version" ] || return 0
  clocks
  printf ',"seen":{"version":"%s","unchangedMs":%s}' "$seen_version" $((mono > seen_mono ? mono - seen_mono - 10 : 0))
}

acquire() {
  new_attempt
  seen_version=
  while :; do
    post acquire "{\"id\":\"$id\",\"attempt\":\"$attempt\",\"leaseMs\":$lease_ms,\"renewMs\":$renew_ms,\"waitMs\":20000$(seen)}" 30000
    case $status:$(code) in
      200:*) break ;;
      409:Held)
        clocks
        failures=0
        [ "$(version)" = "$seen_version" ] || seen_version=$(version) seen_mono=$mono
        ;;
      409:AttemptUsed | 409:LeadershipLost) new_attempt ;;
      *)
        if is_transient || { [ "$status" = 403 ] && [ -n "$seen_version" ] && [ $failures -lt $refusals ]; }; then
          failed acquire 4000 # the outcome is unknown, so the attempt stays the same
          pause
        else
          printf 'lease.sh: %s\n' "$answer" >&2
          exit 70
        fi
        ;;
    esac
  done
  term=$(number term) beat=$(number beat) fence=$(fence) hold_ms=0 why= heir= failures=0
}

# The lease starts with the first acknowledged heartbeat. If failures delay that until the term is over, it waits again.
while :; do
  acquire
  until heartbeat "$timeout_ms"; do
    is_transient || [ $failures -lt $refusals ] || break
    pause
  done
  [ "$why" = superseded ] && [ $failures -gt 0 ] || break
done
[ "$hold_ms" != 0 ] && [ -z "$why" ] || { echo "lease.sh: term $term had no lease (${why:-no answer})" >&2; resign; exit 75; }

echo "lease.sh: $id leads term $term" >&2
# Before the command starts, or a signal in between would leave it running without a lease.
trap 'why=${why:-stopped}' TERM INT HUP
# The command gets a session of its own. In the background, it would get no input unless that is passed on.
{ TENURE_TERM=$term TENURE_ATTEMPT=$attempt TENURE_FENCE=$fence setsid "$@" <&5 5<&- & } 5<&0
command=$!
# These functions are text, because the guard needs them too.
# shellcheck disable=SC2016
session_functions='
# The process groups in the session. Programs such as timeout start their own.
# A zombie does no work, and may never be reaped in a container.
live_groups() {
  cat /proc/[0-9]*/stat 2>/dev/null | LC_ALL=C sed -n "s/.*) [^Z] [0-9]* \([0-9]*\) $command [^)]*\$/\1/p" | sort -u
}
has_leftovers() { [ -n "$(live_groups)" ]; }
signal_groups() { for group in $(live_groups); do kill "-$1" "-$group" 2>/dev/null; done; }
# The group exists only once setsid has run.
kill_session() { kill -KILL "-$command" 2>/dev/null || kill -KILL "$command" 2>/dev/null; signal_groups KILL; }'
eval "$session_functions"
# shellcheck disable=SC2016
setsid sh -c "$session_functions"'
command=$2
while kill -0 "$1"; do sleep 0.2; done
while kill_session; has_leftovers; do sleep 0.2; done' guard $$ "$command" >/dev/null 2>&1 &
guard=$!
trap '' TSTP # it would stop the heartbeats, but not the command
next_mono=$((stamp_mono + renew_ms))
asked= owes_term= exited= killed=
while :; do
  elapsed
  kill -0 "$command" 2>/dev/null || exited=${exited:-$mono}
  [ -z "$exited" ] || has_leftovers || break
  if [ -z "$why" ] && [ "$age" -ge $((hold_ms - step_down_ms)) ]; then why=expired; fi
  if [ -n "$why" ] && [ -z "$asked" ]; then
    # A command that handles TERM may let its children finish, or pass the signal on.
    [ -n "$exited" ] || kill -TERM "$command" 2>/dev/null
    asked=$mono owes_term=yes
  fi
  if [ -n "$owes_term" ] && [ -n "$exited" ]; then
    signal_groups TERM
    owes_term=
  fi
  if [ "$age" -ge "$hold_ms" ]; then kill_session; fi
  if [ -n "$exited" ] && [ $((mono - exited)) -ge $drain_ms ]; then
    kill_session
    killed=yes
  fi
  case $why in
    '') renews=yes ;;
    stopped | yielded) [ $((mono - ${asked:-$mono})) -lt $drain_ms ] && renews=yes || renews= ;;
    *) renews= ;;
  esac
  # A request must end in time for the next signal: TERM shortly before the end of the lease, and then KILL.
  left_ms=$((hold_ms - step_down_ms - age))
  [ $left_ms -gt 0 ] || left_ms=$((hold_ms - age))
  if [ -n "$renews" ] && [ "$mono" -ge "$next_mono" ] && [ $left_ms -gt 0 ]; then
    heartbeat $((left_ms < timeout_ms ? left_ms : timeout_ms)) && delay_ms=$renew_ms
    next_mono=$((sent_mono + delay_ms))
    continue
  fi
  sleep 0.1
done
wait "$command"
result=$?
kill -KILL "$guard" 2>/dev/null
if [ -n "$killed" ]; then
  echo "lease.sh: the command left processes running, which were killed. Wait for them, or start a daemon with setsid" >&2
  [ $result != 0 ] || result=1
fi
resign
echo "lease.sh: term $term is over: ${why:-the command has ended}" >&2
[ -z "$why" ] || [ "$why" = stopped ] || exit 75
exit $result
