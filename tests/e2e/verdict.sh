# shellcheck shell=bash
# How a test passes and fails. lib.sh includes this.
#
# A failure is a line in $E2E_DIR/failures, from which with-cluster makes the verdict. It therefore
# counts in a pipeline, in $(...) and in a background job too, wherever their output goes.

now_ms() {
    echo $((${EPOCHREALTIME/[.,]/} / 1000))
}

# ---- the end of a test ----

e2e_at_exit=()

# at_exit COMMAND...: run whatever becomes of the test, last one first.
at_exit() {
    e2e_at_exit+=("$(printf '%q ' "$@")")
}

e2e_end() {
    local i
    touch "$WORK/stop"
    for ((i = ${#e2e_at_exit[@]} - 1; i >= 0; i--)); do
        tolerant eval "${e2e_at_exit[i]}" >>"$WORK/exit.log" 2>&1
    done
}
trap e2e_end EXIT

e2e_conclude() {
    ((BASHPID == $$)) || fail "pass or skip was called in a subshell"
    echo "${*//$'\n'/ }" >"$E2E_DIR/conclusion"
    exit 0
}

pass() {
    e2e_conclude "ok $E2E_NAME"
}

# skip REASON: the test cannot run here. It does not count as passed.
skip() {
    e2e_conclude "skip $E2E_NAME $*"
}

# fail REASON
fail() {
    echo "${*//$'\n'/ }" >>"$E2E_DIR/failures"
    [[ -e $WORK/evidence.txt ]] || tolerant collect_evidence >"$WORK/evidence.txt" 2>&1 </dev/null
    exit 1
}

# must COMMAND...: what it says is kept in $WORK/said.
must() {
    "$@" >"$WORK/said" 2>&1 || fail "$*: $(head -n 2 "$WORK/said")"
}

# ---- missing answers ----

# Where no_answer leaves its reason in place of failing the test.
e2e_no_answer_file=

# no_answer REASON: there is nothing to check, so no check may hold. This fails the test, or only
# the current attempt of wait_until.
no_answer() {
    [[ -n $e2e_no_answer_file ]] || fail "no answer (line ${BASH_LINENO[-2]}): $*"
    echo "$*" >>"$e2e_no_answer_file"
    return 1
}

# tolerant COMMAND...: for a question that need not get an answer, as to a node that may be down.
tolerant() {
    local e2e_no_answer_file=/dev/null
    "$@"
}

# Sets jq_source, from jq's arguments, to `none` (-n), `stdin`, `files` or `empty files`.
e2e_find_jq_source() {
    local has_filter=false
    jq_source=stdin
    while (($# > 0)); do
        if [[ $1 =~ ^--(arg|argjson|slurpfile|rawfile)$ ]]; then
            shift 2
        elif [[ $1 =~ ^(-[a-zA-Z]*n[a-zA-Z]*|--null-input)$ ]]; then
            jq_source=none
            return
        elif [[ $1 == -* ]]; then
            :
        elif ! $has_filter; then
            has_filter=true
        elif [[ -s $1 || -p $1 ]]; then
            jq_source=files
        elif [[ $jq_source == stdin ]]; then
            jq_source='empty files'
        fi
        shift
    done
}

# jq succeeds without any input, version 1.6 even with -e, and a pipeline or $(...) drops its
# errors. Here both are missing answers. Standard input is read to its end first.
jq() {
    local jq_source jq_input='' jq_status=0
    e2e_find_jq_source "$@"
    [[ $jq_source != stdin ]] || jq_input=$(cat)
    if [[ $jq_source == 'empty files' || ($jq_source == stdin && -z $jq_input) ]]; then
        no_answer "jq has no input: $*"
        return
    fi
    command jq "$@" <<<"$jq_input" || jq_status=$?
    # With -e, 1 and 4 mean that the result is false or absent. 141 is SIGPIPE, as from `head`.
    [[ $jq_status =~ ^(0|141)$ || ($jq_status == [14] && " $* " =~ \ -[a-zA-Z]*e) ]] ||
        no_answer "jq exits with $jq_status: $*"
    return "$jq_status"
}

# lacks [grep option...] PATTERN FILE...: the files have content, and no line matches. `! grep`
# also holds for a file that is empty or missing.
lacks() {
    local options=() status=0
    while [[ $1 == -[a-zA-Z]* ]]; do
        options+=("$1")
        shift
    done
    grep -rqs . "${@:2}" || no_answer "nothing to search in ${*:2}" || return
    grep "${options[@]}" -e "$1" "${@:2}" >&2 || status=$?
    ((status == 1))
}

# ---- waiting ----

# holds_within SECONDS COMMAND...: tries until the command succeeds with all its answers. An attempt
# that began in time is never the last, because a stall may have spoiled it.
holds_within() {
    local e2e_end_s=$((SECONDS + $1)) e2e_attempted_s=$SECONDS
    local e2e_no_answer_file=$E2E_DIR/no-answer.$BASHPID.${#FUNCNAME[@]}
    shift
    until : >"$e2e_no_answer_file" && "$@" 2>>"$E2E_DIR/attempts" && [[ ! -s $e2e_no_answer_file ]]
    do
        if ((e2e_attempted_s >= e2e_end_s)); then
            tail -qn 2 "$E2E_DIR/attempts" "$e2e_no_answer_file" | sed 's/^/last attempt: /' >&2
            return 1
        fi
        sleep 0.2
        e2e_attempted_s=$SECONDS
    done
}

# wait_until SECONDS WHAT COMMAND...: like holds_within, but fails the test with WHAT. In the sets
# `main` and `ci`, E2E_PATIENCE_S takes the place of SECONDS.
wait_until() {
    holds_within "${E2E_PATIENCE_S:-$1}" "${@:3}" || fail "not in time: $2"
}
