# Work only while this pod holds a Tenure lease, and know under which generation.
# POSIX sh, curl, sed and coreutils. To be sourced:
#
#   . ./tenure.sh
#   tenure_held billing || exit   # waits for the lease
#   bill   # calls tenure_generation before each transaction; see README.md
#   tenure_leave
#
# When the lease is lost, the shell or subshell that called tenure_held gets a SIGTERM,
# which ends it unless it has a trap. A command that it runs just then goes on:
# `tenure exec` ends that, too. A handover or a pause sends the same signal. Other pods wait
# until that shell calls tenure_leave, or it and that command have exited.
#
# TENURE_SOCKET: the path of a Unix socket, or 127.0.0.1:7421. Without it, the
# socket is where `tenure run` puts it, also with TENURE_INSTANCE.
# After a failure $tenure_why says why.
#
# Every `return` has a status: in a trap, bash would use the one from before the trap.

tenure_lease='' tenure_generation='' tenure_holder='' tenure_why='not asked yet'
tenure_held_lease='' _tenure_owner='' _tenure_loop=''
_tenure_claimed='' _tenure_until=0 _tenure_term='' _tenure_follower=''
tenure_ran=false _tenure_grant='' _tenure_grantor=''
tenure_key='' tenure_held_by='' _tenure_exec='' _tenure_runner='' _tenure_binding=''
_tenure_term_binding=''

# tenure_held [LEASE [SECONDS]]: waits until this pod holds the lease, for that long
# at most. The lease needs a name only where the sidecar has several. 0: held; 1: not
# in that time; 64: the sidecar does not have this lease, which is told on stderr; 69: no
# temporary file.
# $tenure_held_lease is then the name of the Lease; with slots, that of the slot.
tenure_held() { _tenure_wait "$@" && _tenure_begin; }

# tenure_each_term LEASE FUNCTION [ARGUMENT...]: waits for the lease, runs the function
# in a subshell, and repeats. The end of the term ends the subshell, after its current
# command. Returns 64 as tenure_held does, the function's status if it fails while the
# lease is held, or the status of a signal that the caller traps during a term.
tenure_each_term() {
  _tenure_check_work "${2:-}" || return $?
  _tenure_loop_lease=$1
  shift
  while _tenure_wait "$_tenure_loop_lease" || return $?; do
    _tenure_identify self
    _tenure_next=$(($(_tenure_now) + 100))
    _tenure_spawn _tenure_run_term "$@" && _tenure_supervise || return $?
    [ "$(_tenure_now)" -ge "$_tenure_next" ] || sleep 1
  done
}

# tenure_once [-k KEY | -l LEASE] [-t SECONDS] [-s CONTROL_SOCKET] RUN_ID FUNCTION [ARGUMENT...]:
# runs the function in a subshell unless this run is done, in whichever pod or process. With
# -k it holds that lock of the group, and needs no lease. The run stays taken through an outage
# or a freeze, until the function returns.
# Returns 0 and sets $tenure_ran to true if it ran and was recorded, or to false if it was
# done before. Else it returns the function's status, or one of `tenure exec`: 64 wrong
# usage, 69 no usable sidecar, 75 not in that time, 79 lost, not recorded or repeated.
tenure_once() {
  tenure_ran=false _tenure_run_lease='' _tenure_run_key='' _tenure_limit=''
  _tenure_binding=''
  _tenure_control=${TENURE_CONTROL_SOCKET:-}
  while [ $# -ge 2 ]; do
    case $1 in
      -k) _tenure_run_key=$2 && _tenure_set_key "$2" || return $? ;;
      -l) _tenure_run_lease=$2 ;;
      -t) _tenure_limit=$2 ;;
      -s) _tenure_control=${2:-$_tenure_control} ;;
      *) break ;;
    esac
    shift 2
  done
  case $#:$_tenure_limit in
    [01]:* | *:*[!0-9]* | *:0?*)
      _tenure_fail 64 'usage: tenure_once [-k KEY | -l LEASE] [-t SECONDS] [-s SOCKET] RUN_ID FUNCTION'
      return $?
      ;;
  esac
  case $1 in -[a-zA-Z]) _tenure_fail 64 "tenure_once has no option $1" || return $? ;; esac
  [ -z "$_tenure_run_key" ] || [ -z "$_tenure_run_lease" ] ||
    _tenure_fail 64 'tenure_once takes a key or a lease, not both' || return $?
  _tenure_check_work "$2" || return $?
  _tenure_wait_for_run "$1" && _tenure_result=0 || _tenure_result=$?
  [ "$_tenure_result:${_tenure_status:-}" = 0:200 ] || { _tenure_unbind && return "$_tenure_result"; }
  shift
  _tenure_identify self
  # Not before `||`, where bash would ignore the caller's `set -e` in the function.
  _tenure_spawn _tenure_run_once "$@"
  _tenure_supervise || [ "$_tenure_stopped_with" = 0 ] || {
    # A second signal can end the wait while the subshell still runs.
    kill -0 "$_tenure_worker" 2>/dev/null || _tenure_unbind
    case $_tenure_result:$_tenure_stopped_with in
      79:* | *:79)
        tenure_why='the term ended before the run was recorded'
        tenure_why="$tenure_why; work that finishes all the same must call tenure_complete"
        ;;
      "$_tenure_repeated":*) _tenure_result=79 tenure_why='the run was repeated by another caller' ;;
      *) tenure_why='the run failed' ;;
    esac
    return "$_tenure_result"
  }
  _tenure_unbind
  tenure_ran=true tenure_why=''
}

# How the subshell of tenure_once reports a repeat.
_tenure_repeated=199

# In the function of tenure_once: declares that the work is done, so that a status of 0 is
# recorded even though the function was told to stop. After a loss, the run is recorded only if
# nobody else has had its key or lease.
tenure_complete() {
  [ -n "$_tenure_runner" ] ||
    _tenure_fail 64 'tenure_complete belongs in the function of tenure_once' || return $?
  _tenure_is_alive "$_tenure_runner" || return 1
  [ -z "$_tenure_completed" ] || return 0
  kill -USR1 "${_tenure_runner% *}" || return 1
  # bash loses the status of a job that ends while a signal interrupts `wait`. So this
  # returns only after the runner has acknowledged the signal by opening descriptor 8.
  _tenure_completed=1 _tenure_by=$(($(_tenure_now) + 500))
  until [ -e "/proc/${_tenure_runner% *}/fd/8" ] || [ "$(_tenure_now)" -ge "$_tenure_by" ]; do
    sleep 0.01
  done
}

_tenure_check_work() {
  command -v -- "$1" >/dev/null || _tenure_fail 64 "the work '$1' is not a function or command"
}

# _tenure_wait_for_run RUN_ID: 0 with a grant, or if the run is done. It leaves a term of
# the caller alone.
_tenure_wait_for_run() {
  # curl would send a space as a plus sign.
  case $1 in
    '' | *' '*) _tenure_fail 64 'a run id must not be empty or contain a space' || return $? ;;
  esac
  _tenure_find_control_socket || return $?
  _tenure_check_files || return $?
  _tenure_begin_wait "the run $1" "$_tenure_limit"
  if [ -n "$_tenure_run_key" ]; then
    _tenure_wait_for_key _tenure_confirm_run \
      "/v1/once?key=$_tenure_encoded&run=$(_tenure_encode "$1")" unconfirmed && return 0
    _tenure_result=$?
    [ "$_tenure_result" -gt 2 ] || return 75
    return "$_tenure_result"
  fi
  until _tenure_acquire "$_tenure_control" /v1/term "$_tenure_run_lease" unconfirmed \
    --data-urlencode "run=$1" && _tenure_confirm_run; do
    case $_tenure_status:$_tenure_reason in
      409:done) return 0 ;;
      409:standby) tenure_why="$tenure_why; a run needs its pod's lease, unless it has a key (-k)" ;;
      40[034]:*) _tenure_fail 64 "$tenure_why" || return $? ;;
    esac
    _tenure_may_retry || return 75
    _tenure_pause
  done
  return 0
}

# Queries the grant of the last response, which may have lapsed on its way, or unlocks it.
_tenure_confirm_run() {
  _tenure_granted=$_tenure_answer
  _tenure_request "$_tenure_control" 1 "/v1/grant?grant=$(_tenure_text grant "$_tenure_answer")" &&
    return 0
  _tenure_abandon "$_tenure_granted"
  tenure_why='the run was lost before it began'
  return 1
}

# Completes $_tenure_control, or fails with 69.
_tenure_find_control_socket() {
  _tenure_control=${_tenure_control:-$(_tenure_usual_control_socket)}
  case $_tenure_control in */* | none) ;; *) _tenure_control=./$_tenure_control ;; esac
  _tenure_remedy='in a pod, add the annotation tenure.dev/control; elsewhere start'
  _tenure_remedy="$_tenure_remedy \`tenure run\` or set TENURE_CONTROL_SOCKET"
  # A pod without the annotation lacks the directory. Else the sidecar may be starting.
  if [ "$_tenure_control" = none ] || [ ! -d "${_tenure_control%/*}/." ]; then
    _tenure_fail 69 "no control socket at $_tenure_control: $_tenure_remedy" || return $?
  elif [ -e "$_tenure_control" ] && [ ! -w "$_tenure_control" ]; then
    _tenure_fail 69 "permission denied for $_tenure_control: set the pod's fsGroup" || return $?
  fi
  return 0
}

# After a failed attempt on the control socket. An absent sidecar gets 30 s.
_tenure_may_retry() {
  _tenure_hint="check its log, or outside a pod start \`tenure run\`"
  case $tenure_why in
    'no sidecar answers'*) tenure_why="$tenure_why: it has stopped or has not started; $_tenure_hint" ;;
    *) _tenure_seen=$(_tenure_now) ;;
  esac
  # A try lasts until the sidecar has proved a silent owner dead.
  case $_tenure_limit:$_tenure_status:$_tenure_answer in 0:503:*'"proofMs":'*) return 0 ;; esac
  _tenure_has_time && [ "$(_tenure_now)" -lt $((_tenure_seen + 3000)) ]
}

# tenure_lock [-t SECONDS] [-m HOLD_AT_LEAST] [-s CONTROL_SOCKET] KEY: waits until this shell
# holds the key against all other callers of the group; -t 0 tries once. The lock is then a
# term, with tenure_generation, tenure_leave and the SIGTERM. 0: held; 1: busy, and
# $tenure_held_by says who has it; 2: the sidecar could not find out, or is at a limit;
# 64: wrong usage; 69: no usable sidecar; above 128: a signal that the caller traps.
tenure_lock() {
  _tenure_limit='' _tenure_hold=0 _tenure_control=${TENURE_CONTROL_SOCKET:-} tenure_held_by=''
  while [ $# -ge 2 ]; do
    case $1 in
      -t) _tenure_limit=$2 ;;
      -m) _tenure_hold=${2:-0} ;;
      -s) _tenure_control=${2:-$_tenure_control} ;;
      *) break ;;
    esac
    shift 2
  done
  case $#:$_tenure_limit:$_tenure_hold in
    1:*[!0-9:]* | *:0[0-9]* | [!1]* | 1[!:]* | *:*:*:*)
      _tenure_fail 64 'usage: tenure_lock [-t SECONDS] [-m SECONDS] [-s SOCKET] KEY'
      return $?
      ;;
  esac
  _tenure_set_key "$1" || return $?
  ! { _tenure_is_owner && _tenure_is_followed; } ||
    _tenure_fail 64 'this shell has a term or a lock: leave it, or lock in a subshell' || return $?
  _tenure_find_control_socket || return $?
  _tenure_check_files || return $?
  _tenure_forget
  _tenure_begin_wait "the lock $1" "$_tenure_limit"
  _tenure_wait_for_key _tenure_accept_lock \
    "/v1/lock?key=$_tenure_encoded&holdAtLeast=${_tenure_hold}s" yes || _tenure_give_up $? || return $?
  tenure_key=$1
  _tenure_begin
}

_tenure_accept_lock() { _tenure_accept "$_tenure_control"; }

# curl would send a space as a plus sign.
_tenure_encode() { printf %s "$1" | od -An -v -tx1 | tr -d ' \n' | sed 's/../%&/g'; }

# _tenure_set_key KEY: for _tenure_wait_for_key.
_tenure_set_key() {
  _tenure_wanted=$1 _tenure_encoded=$(_tenure_encode "$1")
  [ -n "$1" ] && [ "${#_tenure_encoded}" -le 1536 ] ||
    _tenure_fail 64 "a lock's key must have 1 to 512 bytes"
}

# _tenure_wait_for_key ACCEPT TARGET LAPSE: requests a grant until the function ACCEPT
# takes one, or the run is done. Returns as tenure_lock does.
_tenure_wait_for_key() {
  while :; do
    _tenure_reason='' _tenure_interrupted=''
    _tenure_request_key "$2" "$3" && "$1" && return 0
    [ -n "$_tenure_status" ] || _tenure_abandon "$_tenure_answer"
    [ -z "$_tenure_interrupted" ] || return "$_tenure_interrupted"
    _tenure_reason=$(_tenure_text reason "$_tenure_answer")
    [ -z "$_tenure_reason" ] || tenure_why=$(_tenure_text error "$_tenure_answer")
    case $_tenure_status:$_tenure_reason in
      409:done) return 0 ;;
      400:*) _tenure_fail 64 "$tenure_why" || return $? ;;
      40[34]:* | *:forbidden) _tenure_fail 69 "$tenure_why" || return $? ;;
      *:limit) return 2 ;;
    esac
    _tenure_may_retry || break
    _tenure_pause
  done
  [ "$_tenure_status:$_tenure_reason" = 409:busy ] || return 2
  tenure_held_by=$(_tenure_text holder "$_tenure_answer")
  tenure_why="$tenure_why; wait longer, or see \`tenure locks\`"
  return 1
}

# _tenure_abandon RESPONSE: ends the hold of a lock that the caller never got, so that a later
# try does not skip. The subshell leaves a term of the caller alone.
_tenure_abandon() (
  _tenure_grantor=$_tenure_control _tenure_grant=$(_tenure_text grant "$1")
  case $_tenure_grant in *[!a-z0-9-]*) _tenure_grant='' ;; esac
  _tenure_unlock 1 || :
)

# _tenure_request_key TARGET LAPSE: one attempt.
# A single long request keeps its place in the queue, but must run in the background, because
# a trap interrupts only `wait`. Sets $_tenure_interrupted after a trapped signal.
_tenure_request_key() {
  _tenure_patience=3600
  [ -z "$_tenure_deadline" ] || _tenure_patience=$(((_tenure_deadline - $(_tenure_now) + 99) / 100))
  [ "$_tenure_patience" -le 3600 ] || _tenure_patience=3600
  [ "$_tenure_patience" -gt 0 ] || _tenure_patience=0
  _tenure_bind && _tenure_file=$(_tenure_new_file) || return 2
  _tenure_result=0
  # The sidecar waits 5 s for the API server, however short the wait.
  _tenure_fetch_bound "$_tenure_control" $((_tenure_patience > 5 ? _tenure_patience + 2 : 7)) \
    "$1&wait=${_tenure_patience}s&bind=true" -H "Tenure-Lapse: $2" >"$_tenure_file" &
  _tenure_waiter=$!
  (_tenure_watch_waiter "$_tenure_process" </dev/null >/dev/null &)
  wait "$_tenure_waiter" || _tenure_result=$?
  if [ "$_tenure_result" -gt 128 ]; then
    _tenure_interrupted=$_tenure_result
    _tenure_unbind
    wait "$_tenure_waiter" 2>/dev/null || :
  fi
  _tenure_answer=$(head -c 65536 "$_tenure_file")
  rm -f "$_tenure_file"
  case $_tenure_result in
    0) _tenure_answer="$_tenure_answer whole" ;;
    *) _tenure_answer="$_tenure_answer failed $_tenure_result" ;;
  esac
  _tenure_read_status "$_tenure_control"
}

# _tenure_fetch_bound ADDRESS SECONDS TARGET [CURL OPTION...]: prints the body and the status of a
# request for a grant, and fails with curl's codes. It leaves the connection open.
_tenure_fetch_bound() {
  _tenure_by=$((_tenure_asked + $2 * 100)) _tenure_length=''
  _tenure_connect "$@" </dev/null 2>/dev/null | (
    read -r _tenure_connector _
    _tenure_read_response && _tenure_result=0 || _tenure_result=$?
    if [ "$_tenure_result:$_tenure_code" = 0:200 ]; then
      _tenure_add_to "$_tenure_binding" answered
      kill -USR1 "$_tenure_connector" 2>/dev/null || :
    else
      _tenure_unbind
    fi
    exit "$_tenure_result"
  )
}

_tenure_read_response() {
  read -r _ _tenure_code _ || { [ "$(_tenure_now)" -lt "$_tenure_by" ] && return 7 || return 28; }
  while read -r _tenure_header _tenure_value && [ -n "$_tenure_value" ]; do
    [ "$_tenure_header" != Content-Length: ] || _tenure_length=${_tenure_value%?} # less the CR
  done
  case $_tenure_length in '' | *[!0-9]* | ??????*) return 8 ;; esac
  printf '%s %s' "$(head -c "$_tenure_length")" "$_tenure_code"
}

# Prints its own process, and then the response. It waits for the end of a refused request, because
# a container may never reap orphans.
_tenure_connect() {
  trap 'exit 0' USR1
  _tenure_identify self && echo "$_tenure_process"
  _tenure_keep_connection "$@" &
  exec >/dev/null
  wait
}

# A pod has /dev/shm even if its root file system is read-only.
_tenure_new_file() { mktemp 2>/dev/null || mktemp /dev/shm/tenure.XXXXXX 2>/dev/null; }

_tenure_check_files() {
  _tenure_file=$(_tenure_new_file) && rm -f "$_tenure_file" ||
    _tenure_fail 69 'cannot create a temporary file: set TMPDIR to a writable directory'
}

# Begins a request. Its connection stays open while a process that the file $_tenure_binding lists
# is alive. Once that file is a term's, its name is in $_tenure_term_binding instead.
_tenure_bind() {
  _tenure_unbind
  _tenure_status='' _tenure_answer='' tenure_why='cannot create a temporary file'
  _tenure_asked=$(_tenure_now) && _tenure_binding=$(_tenure_new_file) && _tenure_identify self &&
    _tenure_add_to "$_tenure_binding" "$_tenure_process"
}

# _tenure_add_to BINDING LINE
_tenure_add_to() { [ ! -e "$1" ] || echo "$2" >>"$1"; }

_tenure_unbind() {
  [ -z "$_tenure_binding" ] || rm -f "$_tenure_binding" || :
  _tenure_binding=''
}

# _tenure_give_up STATUS: after a wait without a grant.
_tenure_give_up() {
  _tenure_unbind
  return "$1"
}

# Reads a binding. A request that is overdue binds nothing.
_tenure_is_bound() {
  _tenure_in_time='' _tenure_used=''
  while read -r _tenure_user; do
    [ "$_tenure_user" != answered ] || _tenure_in_time=1
    [ -n "$_tenure_used" ] || ! _tenure_is_alive "$_tenure_user" || _tenure_used=1
  done
  [ -n "$_tenure_used" ] && { [ -n "$_tenure_in_time" ] || [ "$(_tenure_now)" -lt "$_tenure_by" ]; }
}

# In the background. A disconnect ends the grant, so a signal to the process group must not end curl.
_tenure_keep_connection() {
  trap '' TERM HUP INT
  set +eu
  {
    _tenure_exec='exec' && _tenure_curl "$@" -i --ignore-content-length --max-time 0 \
      -X POST -H 'Content-Length: 0' -H 'Connection: close'
  } &
  exec >/dev/null
  _tenure_identify $! && set -- "$_tenure_process" || set -- none
  while _tenure_is_alive "$1" && _tenure_is_bound <"$_tenure_binding"; do sleep 0.2; done
  _tenure_is_alive "$1" && kill -KILL "${1% *}"
  rm -f "$_tenure_binding"
  wait
}

# _tenure_watch_waiter CALLER: in the background, logs a long wait, and cleans up if the
# caller exits.
_tenure_watch_waiter() {
  _tenure_detach
  _tenure_identify "$_tenure_waiter" && set -- "$1" "$_tenure_process" || set -- "$1" none
  while [ -e "$_tenure_file" ] && { _tenure_is_alive "$1" || _tenure_is_alive "$2"; }; do
    ! _tenure_is_log_due || _tenure_log_wait "$(_tenure_key_obstacle)" 2>&7
    sleep 0.2
  done
  _tenure_abandon "$(head -c 65536 "$_tenure_file")" # a caller that read it has removed it
  rm -f "$_tenure_file"
}

# Ending the request to read the cause in its refusal would lose its place in the queue.
_tenure_key_obstacle() {
  set -- "$(_tenure_curl "$_tenure_control" 1 /v1/locks)" \
    "\"kind\":\"lock\",\"key\":\"$_tenure_wanted\",\"holder\":\""
  case $1 in
    '') echo 'no answer within a second' ;;
    *"$2"*)
      _tenure_held_by=$(printf '%s\n' "$1" | sed 's/},{/\n/g' | grep -F -- "$2")
      printf '%s is held by %s\n' "$_tenure_wanted" "$(_tenure_text holder "$_tenure_held_by")"
      ;;
    *'"fresh":false'*) echo 'the sidecar cannot read the group from the API server' ;;
    *) echo "see \`tenure locks\` for the holder of the key" ;;
  esac
}

# The subshell of tenure_once, which owns the term. The function gets another one, so its
# traps cannot change what is recorded.
_tenure_run_once() {
  _tenure_loop=$_tenure_process _tenure_worker='' _tenure_stopped='' _tenure_follower=''
  tenure_lease=$_tenure_run_lease tenure_key=$_tenure_run_key _tenure_completed=''
  trap '_tenure_stopped=1 _tenure_woken=1; kill "$_tenure_worker" 2>/dev/null || :' TERM
  trap '_tenure_completed=1 _tenure_woken=1; exec 8</dev/null' USR1 # by tenure_complete
  _tenure_accept "$_tenure_control" || exit 79
  _tenure_begin
  _tenure_runner=$_tenure_owner
  _tenure_spawn _tenure_work "$@"
  [ -z "$_tenure_stopped" ] || kill "$_tenure_worker" 2>/dev/null || :
  while :; do
    _tenure_result=0 _tenure_woken=''
    wait "$_tenure_worker" || _tenure_result=$?
    [ "$_tenure_result" -gt 128 ] && [ -n "$_tenure_woken" ] || break
  done
  trap '' TERM USR1
  if [ -n "$_tenure_stopped" ] || ! _tenure_is_followed; then
    [ "$_tenure_completed:$_tenure_result" = 1:0 ] || _tenure_result=79
  fi
  [ "$_tenure_result" -ne "$_tenure_repeated" ] || _tenure_result=1
  _tenure_stop_follower
  _tenure_unlock "$_tenure_result" || [ "$_tenure_result" -ne 0 ] || {
    [ "$(_tenure_text reason "$_tenure_unlocked")" = repeated ] || exit 79
    _tenure_log "the run was repeated: $(_tenure_text error "$_tenure_unlocked")"
    exit "$_tenure_repeated"
  }
  exit "$_tenure_result"
}

_tenure_work() {
  trap 'exit 79' TERM # after the current command
  "$@"
  exit $?
}

# Waits for the spawned subshell. That is in the background, because a trap interrupts only `wait`.
# The subshell is then stopped, and $_tenure_stopped_with is its status.
_tenure_supervise() {
  _tenure_stopped_with=''
  wait "$_tenure_worker" || {
    _tenure_result=$?
    if kill "$_tenure_worker" 2>/dev/null; then
      wait "$_tenure_worker" && _tenure_stopped_with=0 || _tenure_stopped_with=$?
    fi
    return "$_tenure_result"
  }
  return 0
}

# A background job gets the caller's standard input only through another descriptor.
_tenure_spawn() {
  read -r _tenure_spawner _ </proc/self/stat
  if [ -e /proc/self/fd/0 ]; then
    { _tenure_run_job "$@" <&8 8<&- & } 8<&0
  else
    { _tenure_run_job "$@" 8<&- & } 8</dev/null
  fi
  _tenure_worker=$!
}

# zsh loses the status of a job that ends while it is still being started, and `wait` then
# returns 127. The parent closes descriptor 8 once it is past that point.
_tenure_run_job() {
  _tenure_tick=0
  while [ -n "${ZSH_VERSION:-}" ] && [ -e "/proc/$_tenure_spawner/fd/8" ] &&
    [ $((_tenure_tick += 1)) -le 100 ]; do sleep 0.01; done
  "$@"
}

# _tenure_fail STATUS WHY
_tenure_fail() {
  tenure_why=$2
  _tenure_log "$2"
  return "$1"
}

# In a subshell, so that a closed pipe does not end the caller.
_tenure_log() { (printf 'tenure.sh: %s\n' "$1" >&2) || :; }

# For a background process: only descriptor 7 still leads to the caller's standard error.
_tenure_detach() {
  if [ -e /proc/self/fd/2 ]; then exec 7>&2; else exec 7>/dev/null; fi
  exec >/dev/null 2>&1
  set +eu
}

# In a follower whose term has ended, unless that was requested.
_tenure_log_loss() {
  [ "$_tenure_status" != draining ] && { [ -z "$_tenure_loop" ] || _tenure_is_alive "$_tenure_loop"; } ||
    return 0
  _tenure_log "lost ${tenure_key:-$tenure_held_lease}: ${tenure_why:-the sidecar ended it}" 2>&7
}

# The subshell of tenure_each_term. It exits with 0 if the loop is to go on.
_tenure_run_term() {
  _tenure_loop=$_tenure_process
  _tenure_ending=tenure_leave
  trap '_tenure_ending=tenure_release; exit 0' TERM
  trap '_tenure_exit_term $?' EXIT
  _tenure_begin
  "$@"
  exit $?
}

# A failure counts only if the last query succeeded and another one does.
_tenure_exit_term() {
  trap '' TERM
  [ "$1" -ne 0 ] && [ -n "$tenure_generation" ] && tenure_generation || set -- 0
  "$_tenure_ending" || :
  exit "$1"
}

# A subshell forgets the term that it inherited, but does not end it.
_tenure_forget() {
  _tenure_is_owner || _tenure_follower='' _tenure_grant='' _tenure_term_binding=''
  tenure_leave || :
}

_tenure_wait() {
  ! { [ -n "$tenure_key" ] && _tenure_is_owner && _tenure_is_followed; } ||
    _tenure_fail 64 'this shell has a lock: leave it, or wait in a subshell' || return $?
  case ${2:-} in
    ?*[!0-9]* | [!0-9-]* | -) _tenure_fail 64 "the timeout '$2' is not whole seconds" || return $? ;;
  esac
  _tenure_check_files || return $?
  _tenure_forget
  tenure_lease=${1:-}
  _tenure_begin_wait "the lease${1:+ $1}" "${2:-}"
  _tenure_sidecar=${TENURE_SOCKET:-$(_tenure_usual_socket)}
  until _tenure_acquire "$_tenure_sidecar" /v1/term "$tenure_lease" yes &&
    _tenure_accept "$_tenure_sidecar"; do
    _tenure_unbind
    case $_tenure_status in 400 | 404) _tenure_fail 64 "$tenure_why" || return $? ;; esac
    _tenure_has_time || {
      [ "$_tenure_reason" != standby ] ||
        tenure_why="$tenure_why; wait longer, or move the lease with \`tenure hand-over\`"
      return 1
    }
    _tenure_pause
  done
  return 0
}

# _tenure_begin_wait SUBJECT [SECONDS]
_tenure_begin_wait() {
  _tenure_subject=$1 _tenure_deadline='' _tenure_began=$(_tenure_now)
  _tenure_seen=$_tenure_began _tenure_log_at=$((_tenure_began + 1000))
  [ -z "$2" ] || _tenure_deadline=$((_tenure_began + $2 * 100))
}

# After 10 s of a wait, and then every minute.
_tenure_is_log_due() { [ "$(_tenure_now)" -ge "$_tenure_log_at" ]; }

# _tenure_log_wait WHY
_tenure_log_wait() {
  _tenure_at=$(_tenure_now)
  _tenure_log_at=$((_tenure_at + 6000))
  _tenure_log "still waiting for $_tenure_subject after $(((_tenure_at - _tenure_began) / 100)) s: $1"
}

_tenure_has_time() { [ -z "$_tenure_deadline" ] || [ "$(_tenure_now)" -lt "$_tenure_deadline" ]; }

# Between two attempts. It does not sleep if the last one waited in the sidecar.
_tenure_pause() {
  ! _tenure_is_log_due || _tenure_log_wait "$tenure_why"
  [ "$(_tenure_now)" -ge $((_tenure_asked + 50)) ] || sleep 0.5
}

# Grants of any kind: acquire, accept, query, follow and unlock. A disconnect counts as a
# death, so the follower unlocks a grant whose owner has exited.

# _tenure_acquire ADDRESS PATH LEASE LAPSE [CURL OPTION...]: one attempt, which waits for a
# second at most, because the caller's traps wait for it. Sets $_tenure_reason.
_tenure_acquire() {
  _tenure_to=$1 _tenure_route=$2 _tenure_named=$3 _tenure_patience=1s _tenure_reason=''
  _tenure_header="Tenure-Lapse: $4"
  shift 4
  [ -z "$_tenure_named" ] || set -- "$@" --data-urlencode "lease=$_tenure_named"
  _tenure_has_time || _tenure_patience=0
  # In the last 5 s of the timeout, the sidecar may treat the request as urgent.
  [ -n "$_tenure_deadline" ] && [ $(($(_tenure_now) + 500)) -ge "$_tenure_deadline" ] ||
    set -- "$@" -H 'Tenure-Wait: repeated'
  _tenure_bind || return 1
  _tenure_answer=$(_tenure_fetch_bound "$_tenure_to" 2 "$_tenure_route" -H "$_tenure_header" -G \
    -d "wait=$_tenure_patience&bind=true" "$@" && echo ' whole' || echo " failed $?")
  _tenure_read_status "$_tenure_to" && return 0
  _tenure_reason=$(_tenure_text reason "$_tenure_answer")
  case $_tenure_reason in
    busy | limit | standby | uncertain) tenure_why=$(_tenure_text error "$_tenure_answer") ;;
  esac
  return 1
}

# _tenure_accept ADDRESS: takes the grant of the last response, or unlocks it and fails.
_tenure_accept() {
  _tenure_grantor=$1 _tenure_grant=$(_tenure_text grant "$_tenure_answer")
  case $_tenure_grant in '' | *[!a-z0-9-]*) _tenure_grant='' && return 1 ;; esac
  # A stall can leave too little time for the first poll.
  { _tenure_read_grant && [ "$_tenure_until" -ge $((_tenure_at + 100)) ]; } || _tenure_ask_grant || {
    _tenure_unlock 1
    return 1
  }
  _tenure_term_binding=$_tenure_binding _tenure_binding=''
  return 0
}

# _tenure_ask_grant [SECONDS]: as tenure_ask, and keeps the grant alive. It waits that long
# for a change.
_tenure_ask_grant() {
  _tenure_claimed='' tenure_generation=''
  _tenure_request "$_tenure_grantor" $((${1:-0} + 1)) \
    "/v1/grant?grant=$_tenure_grant${1:+&wait=$1s}" || {
    case $_tenure_status:$tenure_key in
      409:) tenure_why='the lease was lost' ;;
      409:*) tenure_why='the lock was lost' ;;
    esac
    return 1
  }
  _tenure_read_grant
}

_tenure_read_grant() {
  case $_tenure_answer in
    *'"draining":true'*)
      tenure_why='the lease is being handed over or paused' _tenure_status=draining
      return 1
      ;;
  esac
  _tenure_waited=$(_tenure_digits waitedMs '' '[,}]' "$_tenure_answer")
  [ "${#_tenure_waited}" -le 9 ] || return 2
  _tenure_asked=$((_tenure_asked + ${_tenure_waited:-0} / 10))
  _tenure_at=$(_tenure_now) || return 2
  [ "$_tenure_asked" -le "$_tenure_at" ] || _tenure_asked=$_tenure_at
  _tenure_read_claim holder
}

# In the background: ends the term when the grant ends or drains, and unlocks when the
# owner has exited.
_tenure_follow_grant() {
  trap 'exit 0' USR2                     # by _tenure_stop_follower
  trap '_tenure_term=""; exec 9<&-' USR1 # by _tenure_tell_follower
  # Sent to the process group, so the owner has it too, and may need time to stop.
  trap '_tenure_term="" _tenure_signal=0; exec 9<&-' TERM HUP
  # Only now: _tenure_begin waits for the end of the output, and so for the traps.
  _tenure_detach
  _tenure_good=$_tenure_until _tenure_signal=TERM
  while [ -n "$_tenure_term" ] && _tenure_is_alive "$_tenure_owner"; do
    [ -z "$_tenure_loop" ] || _tenure_is_alive "$_tenure_loop" || break
    # A short claim must not expire during the wait.
    _tenure_patience=1 _tenure_polled=$(_tenure_now)
    [ "$_tenure_good" -gt $((_tenure_polled + 120)) ] || _tenure_patience=''
    if _tenure_ask_for_term "$_tenure_patience"; then
      _tenure_good=$_tenure_until
    elif [ "$(_tenure_now)" -ge "$_tenure_good" ]; then
      # A query outlasts its timeout only if this process has stalled. It then asks again.
      [ "$(_tenure_now)" -gt $((_tenure_polled + ${_tenure_patience:-0} * 100 + 150)) ] || break
    fi
    [ -z "$_tenure_term" ] || [ "$(_tenure_now)" -ge $((_tenure_polled + 20)) ] || sleep 0.2
  done
  exec 9<&-
  # The signal may end the owner and leave its current command running.
  _tenure_list_commands
  _tenure_is_alive "$_tenure_owner" && kill "-$_tenure_signal" "${_tenure_owner% *}" &&
    [ "$_tenure_signal" = TERM ] && _tenure_log_loss
  # Even a lost grant keeps other callers out, while queries show that its work lives.
  _tenure_tick=0
  while _tenure_is_alive "$_tenure_owner" || _tenure_has_commands; do
    [ -e "$_tenure_term_binding" ] || return 0 # it was left, or the sidecar has ended
    sleep 0.05
    _tenure_tick=$(((_tenure_tick + 1) % 10))
    [ "$_tenure_tick" -ne 0 ] || _tenure_ask_grant
  done
  # A code would end the hold of a lock whose work has begun. A script that ends without
  # tenure_leave looks like one that was killed, and a waiting pod must not repeat its work.
  case ${tenure_key:+lock}:$_tenure_loop:$_tenure_signal in
    :?*:* | ::0) _tenure_unlock 137 ;;
    *) _tenure_unlock ;;
  esac
}

# Sets $_tenure_commands to the children that the owner has started since this follower.
_tenure_list_commands() {
  _tenure_identify self && set -- "$_tenure_process"
  _tenure_commands=''
  for _tenure_path in /proc/[0-9]*; do
    _tenure_identify "${_tenure_path#/proc/}" && [ "$_tenure_parent" = "${_tenure_owner% *}" ] &&
      [ "$_tenure_process" != "$1" ] && [ "${_tenure_process#* }" -ge "${1#* }" ] &&
      _tenure_commands="$_tenure_commands$_tenure_process,"
  done
}

_tenure_has_commands() {
  until [ -z "$_tenure_commands" ] || _tenure_is_alive "${_tenure_commands%%,*}"; do
    _tenure_commands=${_tenure_commands#*,}
  done
  [ -n "$_tenure_commands" ]
}

# _tenure_unlock [CODE | release]: with the code of a run, it succeeds if that is recorded as done.
# $_tenure_unlocked is the response.
_tenure_unlock() {
  [ -n "$_tenure_grant" ] || return 1
  _tenure_patience=1 _tenure_route="/v1/unlock?grant=$_tenure_grant${1:+&code=$1}"
  [ "${1:-}" != release ] || _tenure_route="/v1/unlock?grant=$_tenure_grant&release=true"
  _tenure_tries=1
  [ "${1:-}" != 0 ] || _tenure_patience=31 _tenure_tries=3
  _tenure_grant=''
  while :; do
    _tenure_unlocked=$(_tenure_curl "$_tenure_grantor" "$_tenure_patience" "$_tenure_route" \
      -X POST -H 'Content-Length: 0') || {
      # A success is reported again if the connection broke. 28 is a timeout.
      [ $? = 28 ] || [ $((_tenure_tries -= 1)) = 0 ] || continue
    }
    case $_tenure_unlocked in
      *'"recorded":true'*) return 0 ;;
      *'"recording":true'*) ;;
      *) return 1 ;;
    esac
  done
}

# Begins a term from the last answer, for the shell or subshell that calls it.
_tenure_begin() {
  _tenure_term="$tenure_generation $tenure_holder $_tenure_answered_lease"
  tenure_held_lease=$_tenure_answered_lease
  _tenure_identify self
  _tenure_owner=$_tenure_process
  # Not a child of the caller, whose `wait` would wait for it.
  _tenure_follower=$(
    exec 9</dev/null
    _tenure_follow_grant &
    echo $!
  )
  _tenure_add_to "$_tenure_term_binding" "$_tenure_owner"
  ! _tenure_identify "$_tenure_follower" || _tenure_add_to "$_tenure_term_binding" "$_tenure_process"
}

# Just before each write: asks, and sets $tenure_generation, or empties it and
# fails. Takes a second at most. A term that ended stays ended. $tenure_holder is what
# a fence asks for beside the generation, and the same for the whole term.
tenure_generation() {
  _tenure_is_followed || _tenure_term=''
  [ -n "$_tenure_term" ] || {
    tenure_generation='' tenure_why=${tenure_why:-this term has ended}
    return 1
  }
  _tenure_ask_for_term && return 0
  [ -n "$_tenure_term" ] || _tenure_is_owner || _tenure_tell_follower
  return 1
}

# A subshell cannot change the variables of its parent, so the follower ends the term.
_tenure_tell_follower() {
  _tenure_is_followed && kill -USR1 "$_tenure_follower" 2>/dev/null || return 0
  _tenure_by=$(($(_tenure_now) + 500))
  while _tenure_is_followed && [ "$(_tenure_now)" -lt "$_tenure_by" ]; do sleep 0.05; done
}

# _tenure_ask_for_term [SECONDS]: as tenure_generation, in a term that may still last.
_tenure_ask_for_term() {
  _tenure_ask_grant "${1:-}" || {
    _tenure_refused && _tenure_term=''
    return 1
  }
  [ "$tenure_generation $tenure_holder $_tenure_answered_lease" = "$_tenure_term" ] &&
    return 0
  tenure_why="generation $tenure_generation began" _tenure_term=''
  tenure_generation=''
  return 1
}

_tenure_stop_follower() {
  _tenure_is_followed || return 0
  kill -USR2 "$_tenure_follower" 2>/dev/null || :
}

# Leaves the lock or the term. After a term the pod keeps the lease for some seconds, so that a
# waiting pod does not repeat the work. Returns 79 if it was a lock that had been lost.
tenure_leave() { _tenure_leave ''; }

# The same, but frees the lease for a waiting pod at once.
tenure_release() {
  if [ -n "$tenure_key" ]; then _tenure_leave ''; else _tenure_leave release; fi
}

_tenure_leave() {
  _tenure_lost=0
  [ -z "$tenure_key" ] || [ -z "$_tenure_grant" ] || _tenure_has_lasted || _tenure_lost=79
  _tenure_stop_follower
  _tenure_unlock "$1" || :
  [ -z "$_tenure_term_binding" ] || rm -f "$_tenure_term_binding" || :
  [ -z "$_tenure_term" ] || [ "$_tenure_lost" -ne 0 ] || tenure_why='this term was left'
  _tenure_term='' _tenure_term_binding='' _tenure_follower='' tenure_generation='' tenure_key=''
  return "$_tenure_lost"
}

# Without a response, the lock is good until the follower finds it expired.
_tenure_has_lasted() { _tenure_ask_grant || { ! _tenure_refused && _tenure_is_followed; }; }

# One question, without a term: 0 held, 1 standby, 2 uncertain or no sidecar. Takes a
# second at most.
tenure_ask() { _tenure_ask ''; }

# A hand-over waits for the validity of the last response, so a caller that
# asks again anyway requests a short one.
_tenure_ask_again() { _tenure_ask 10000; }

# _tenure_ask VALIDITY_MS; curl leaves out a header that is empty.
_tenure_ask() {
  _tenure_claimed='' tenure_generation=''
  _tenure_request "${TENURE_SOCKET:-$(_tenure_usual_socket)}" 1 \
    "/v1/generation${tenure_lease:+?lease=$tenure_lease}" -H "Tenure-Validity-Ms:$1" ||
    return $?
  _tenure_read_claim identity
}

# _tenure_request ADDRESS SECONDS TARGET [CURL OPTION...]: sets $_tenure_asked,
# $_tenure_answer and $_tenure_status. Returns as tenure_ask does.
_tenure_request() {
  _tenure_status='' _tenure_answer=''
  tenure_why='the answer was not understood'
  # Before asking: the answer may be slow (S1).
  _tenure_asked=$(_tenure_now) || return 2
  # "whole" only if curl saw the end of the answer, and in time.
  _tenure_answer=$({ _tenure_curl "$@" -w ' %{http_code}' &&
    echo ' whole' || echo " failed $?"; } | head -c 65536)
  _tenure_read_status "$1"
}

# _tenure_read_status ADDRESS: the outcome in $_tenure_answer.
_tenure_read_status() {
  _tenure_status='' tenure_why='the answer was not understood'
  case $_tenure_answer in
    *' '[1-5][0-9][0-9]' whole') ;;
    *' failed '[67]) # curl could not connect
      tenure_why="no sidecar answers at $1"
      return 2
      ;;
    *) tenure_why='no answer within a second' && return 2 ;;
  esac
  _tenure_status=${_tenure_answer% whole}
  _tenure_status=${_tenure_status##* }
  case $_tenure_status in
    200) ;;
    409) tenure_why='standby' && return 1 ;;
    503) tenure_why='uncertain' && return 2 ;;
    *)
      tenure_why=$(_tenure_text error "$_tenure_answer")
      tenure_why=$(printf '%s%.300s' "the sidecar answered $_tenure_status" \
        "${tenure_why:+: $tenure_why}")
      return 2
      ;;
  esac
  return 0
}

# _tenure_read_claim HOLDER_KEY: the claim in the last answer.
_tenure_read_claim() {
  _tenure_number=$(_tenure_digits generation '"' '"' "$_tenure_answer")
  _tenure_left=$(_tenure_digits toRenewBy '' '[,}]' "$_tenure_answer")
  tenure_holder=$(_tenure_text "$1" "$_tenure_answer")
  case $_tenure_answer in
    *'"lease":"'*) _tenure_answered_lease=${_tenure_answer#*'"lease":"'} ;;
    *) _tenure_answered_lease='' ;;
  esac
  _tenure_answered_lease=${_tenure_answered_lease%%'"'*}
  [ "${#_tenure_number}" -ge 1 ] && [ "${#_tenure_number}" -le 16 ] &&
    [ "${#_tenure_left}" -ge 1 ] && [ "${#_tenure_left}" -le 9 ] &&
    [ -n "$tenure_holder" ] || return 2
  # Rounded down once more, since the clock shows hundredths.
  _tenure_until=$((_tenure_asked + _tenure_left / 10 - 1))
  _tenure_claimed=$_tenure_number
  tenure_claimed || return 2
}

# Whether the last answer is still good: sets $tenure_generation, or empties it and
# fails.
tenure_claimed() {
  tenure_generation=''
  [ -n "$_tenure_claimed" ] || return 1
  tenure_why='past the time it was told'
  _tenure_at=$(_tenure_now) && [ "$_tenure_at" -lt "$_tenure_until" ] || return 1
  tenure_generation=$_tenure_claimed tenure_why=''
}

# Prints a line whenever something may have changed, without end. A line is
# only a cue to ask:
#   tenure_watch | while read -r _; do tenure_ask && ...; done
# A stream is left when the claim ends that was had when it was opened.
tenure_watch() {
  while :; do
    _tenure_limit=20
    if _tenure_ask_again && _tenure_left=$((_tenure_until - $(_tenure_now))) &&
      [ "$_tenure_left" -gt 0 ]; then
      _tenure_limit=$(printf '%d.%02d' $((_tenure_left / 100)) \
        $((_tenure_left % 100)))
    fi
    echo cue || return 1
    _tenure_curl "${TENURE_SOCKET:-$(_tenure_usual_socket)}" "$_tenure_limit" \
      "/v1/watch${tenure_lease:+?lease=$tenure_lease}" | while read -r _tenure_line; do
      case $_tenure_line in data:*) echo cue ;; esac
    done
    sleep 0.5
  done
}

# The process in the background has its descriptor 9 open while the term lasts: no
# signal is as early.
_tenure_is_followed() {
  [ -n "$_tenure_follower" ] && [ -e "/proc/$_tenure_follower/fd/9" ]
}

# _tenure_identify PID|self: sets $_tenure_process to "PID START_TIME", which no later
# process shares, and $_tenure_parent. Fails if it has exited. $$ will not do: a subshell inherits it.
_tenure_identify() {
  # "1234 (sh) S 1200 ...": the state is field 3, and the start time field 22.
  { IFS= read -r _tenure_stat <"/proc/$1/stat"; } 2>/dev/null || return 1
  _tenure_process=${_tenure_stat%% *} _tenure_stat=${_tenure_stat##*) }
  [ "${_tenure_stat%% *}" != Z ] || return 1
  _tenure_parent=${_tenure_stat#* } && _tenure_parent=${_tenure_parent%% *}
  for _ in 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21; do
    _tenure_stat=${_tenure_stat#* }
  done
  _tenure_process="$_tenure_process ${_tenure_stat%% *}"
}

_tenure_is_alive() { _tenure_identify "${1% *}" && [ "$_tenure_process" = "$1" ]; }

# Whether this shell or subshell began the term.
_tenure_is_owner() { _tenure_identify self && [ "$_tenure_process" = "$_tenure_owner" ]; }

# The last answer was whole, and not held.
_tenure_refused() { [ -n "$_tenure_status" ] && [ "$_tenure_status" != 200 ]; }

# Hundredths of a second since boot, suspension included, rounded down. The 1
# in front keeps "08" from being read as octal.
_tenure_now() {
  read -r _tenure_up _ </proc/uptime &&
    echo $((${_tenure_up%.*} * 100 + 1${_tenure_up#*.} - 100))
}

# Where `tenure run` puts it. No second path is tried: another sidecar may be there.
_tenure_usual_socket() {
  _tenure_folder=${XDG_RUNTIME_DIR:-}
  if [ -z "${KUBERNETES_SERVICE_HOST:-}" ]; then
    case ${TENURE_STATUS_SOCKET:-} in
      none) echo /dev/null && return 0 ;;
      */*) printf '%s\n' "$TENURE_STATUS_SOCKET" && return 0 ;;
      ?*) printf './%s\n' "$TENURE_STATUS_SOCKET" && return 0 ;;
    esac
    [ -n "$_tenure_folder" ] || [ "$(id -u)" = 0 ] ||
      _tenure_folder=${XDG_STATE_HOME:-${HOME:+$HOME/.local/state}}
  fi
  printf '%s/tenure/tenure%s.sock\n' "${_tenure_folder:-/run}" \
    "${TENURE_INSTANCE:+-$TENURE_INSTANCE}"
}

# Where `tenure exec` looks.
_tenure_usual_control_socket() {
  _tenure_folder=''
  if [ -z "${KUBERNETES_SERVICE_HOST:-}" ]; then
    _tenure_folder=${XDG_RUNTIME_DIR:-}
    [ -n "$_tenure_folder" ] || [ "$(id -u)" = 0 ] ||
      _tenure_folder=${XDG_STATE_HOME:-${HOME:+$HOME/.local/state}}
  fi
  _tenure_folder=${_tenure_folder:+$_tenure_folder/tenure}
  printf '%s/control%s.sock\n' "${_tenure_folder:-/run/tenure-control}" \
    "${TENURE_INSTANCE:+-$TENURE_INSTANCE}"
}

# _tenure_curl ADDRESS SECONDS TARGET [CURL OPTION...]. -q: whatever ~/.curlrc says.
_tenure_curl() {
  _tenure_address=$1 _tenure_seconds=$2 _tenure_path=$3
  shift 3
  case $_tenure_address in
    */*) set -- "$@" --unix-socket "$_tenure_address" \
      "http://localhost$_tenure_path" ;;
    *) set -- "$@" "http://$_tenure_address$_tenure_path" ;;
  esac
  # Under `tenure exec`, the response binds the sidecar only while the command runs.
  case ${TENURE_GENERATION:-} in
    '' | *[!0-9]*) ;;
    *) set -- "$@" -H "Tenure-Work: $TENURE_GENERATION" ;;
  esac
  $_tenure_exec curl -q -sN --noproxy '*' --max-time "$_tenure_seconds" \
    -H 'Accept: application/json' "$@"
}

# _tenure_digits KEY BEFORE AFTER ANSWER: the digits of "KEY":DIGITS, between
# what must stand before and after. A quote inside a JSON string is escaped, so
# no name that others chose can look like a key.
_tenure_digits() {
  printf '%s\n' "$4" | sed -n "s/.*\"$1\":$2\([1-9][0-9]*\)$3.*/\1/p"
}

# _tenure_text KEY ANSWER: the text of "KEY":"TEXT", without the backslashes.
_tenure_text() {
  printf '%s\n' "$2" | sed -n '/.*"'"$1"'":"\([^"\]*\(\\.[^"\]*\)*\)".*/{
    s//\1/
    s/\\\(.\)/\1/g
    p
  }'
}
