/* Approvals: requests that k of n listed keys decide. */
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/gateway/native/operations.h"

#define TAG "Approvals"

static const struct shape shape_approver = OBJECT_OF(
    "Approver", MUST_HAVE("key", shape_hash, "The approver's public key."),
    MUST_HAVE("vote", shape_text_or_null, "`yes`, `no`, or null before its vote."),
    MAY_HAVE("name", shape_text, "The key's name."), CHOOSER_MEMBER("name_member"),
    MAY_HAVE("party", shape_party, "The party of its vote."),
    MAY_HAVE("current_key", shape_hash, "The key that votes for it, after its rotations."),
    MAY_HAVE("group", shape_text, "Its group, which has one yes for all its keys."),
    MAY_HAVE("reason", shape_text, "Of its vote. Not in lists."),
    MAY_HAVE("retracted", shape_flag, "It has taken its yes back. Not in lists."),
    MAY_HAVE("revoked", shape_flag, "It can no longer vote."));
static const struct shape shape_approvers = ARRAY_OF(shape_approver, 0, 0);
static const struct shape shape_stage = ONE_OF("pending", "approved", "ended");

static const struct shape shape_approval = OBJECT_OF(
    "Approval", MUST_HAVE("id", shape_text, "The request's id, which is an object's name."),
    MUST_HAVE("namespace", shape_text, "Its namespace."),
    MUST_HAVE("policy", shape_text, "Its policy."),
    MUST_HAVE("type", shape_text, "The policy's type."),
    MUST_HAVE(
        "state", shape_text,
        "As the type names it: usually pending, approved, used, denied, withdrawn or expired."),
    MUST_HAVE("stage", shape_stage, "What the state means, for any type."),
    MAY_HAVE("end", shape_text, "Once it has ended: used, denied, withdrawn, expired or other."),
    MUST_HAVE("requester", shape_hash, "The key that asked."),
    MUST_HAVE("request", shape_any_object, "Exactly what is to be approved."),
    MUST_HAVE("digest", shape_hash, "Of `request`."),
    MUST_HAVE("bound", shape_flag, "The id stands for this requester and content alone."),
    MUST_HAVE("revision", shape_number, "The revision of its last change."),
    MAY_HAVE("lapses_ms", shape_number, "When it leaves its state by itself."),
    MAY_HAVE("ended_ms", shape_number, "If it is only left in the ledger: its last change."),
    MAY_HAVE("removed_ms", shape_number, "When such a request was removed."),
    MUST_HAVE("need", shape_number, "How many approvals it needs."),
    MUST_HAVE("yes", shape_number, "How many have approved."),
    MUST_HAVE("no", shape_number, "How many have denied."),
    MUST_HAVE("approvers", shape_approvers, "The keys that may vote."),
    MUST_HAVE("waits_for_me", shape_flag, "The caller's key may vote on it, and has not."),
    MAY_HAVE("requester_name", shape_text, "The name of the key that asked."),
    MAY_HAVE("veto", shape_flag, "False if an approver's cancellation is only its no."),
    CHOOSER_MEMBER("requester_name_member"), MAY_HAVE("requester_party", shape_party, "The asker."),
    MAY_HAVE("requester_gone", shape_flag,
             "It is open, but the key that asked has lost its rights, as when a login ends."),
    MAY_HAVE("cancelled_by", shape_any_object,
             "The `key`, `party`, `name` and `reason` of a cancellation."),
    MAY_HAVE("approvers_missing", shape_flag,
             "The version of the policy that listed the voters has been dropped."),
    MAY_HAVE("reasons_missing", shape_flag, "The records of some votes could not be read."),
    MAY_HAVE("seq", shape_number, "After a write: its record, for /v1/proofs/record."));

static void start(struct job *job, enum apm2_approval_verb verb, job_fn *then)
{
    char *payload = json_dumps(json_object_get(job->input, "request"), JSON_COMPACT);
    const struct apm2_approval_task task = {
        .verb = verb,
        .policy = job_text(job, "policy"),
        .id = job_text(job, "id"),
        .payload = payload,
        .ttl_ms = job_number(job, "ttl_ms", 0),
        .request_id = job->request_id,
        .reason = job_text(job, "reason"),
        .digest = job_text(job, "digest"),
        .includes_ended = job_flag(job, "all") || job_has(job, "state"),
        .includes_history = job_flag(job, "history") || job_has(job, "since_ms"),
        .since_s = apm2_approval_since_s(job_number(job, "since_ms", 0)),
        .timeout_ms = job->timeout_ms};

    job_await(job, apm2_call_approval(job->session, &task, &job->call, &job->why), then);
    free(payload);
}

/* ---- writing ---- */

/* The policy "deploy" is the prefix "deploy/", which is what the caller has to cover. */
static void request(struct job *job)
{
    const char *policy = job_text(job, "policy");
    json_t *prefix = json_pack("s+", policy, policy[strlen(policy) - 1] == '/' ? "" : "/");

    if (caller_grants_cover(job->grants, json_string_value(prefix)))
        start(job, APM2_APPROVAL_REQUEST, job_pass_json);
    else
        job_refuse(job, APM_ERR_DENIED, "policy: this caller may only use names that begin with %s",
                   caller_grants_words(job->grants).text);
    json_decref(prefix);
}

static void approve(struct job *job)
{
    start(job, APM2_APPROVAL_APPROVE, job_pass_json);
}

static void deny(struct job *job)
{
    start(job, APM2_APPROVAL_DENY, job_pass_json);
}

static void use(struct job *job)
{
    start(job, APM2_APPROVAL_USE, job_pass_json);
}

static void retract(struct job *job)
{
    start(job, APM2_APPROVAL_RETRACT, job_pass_json);
}

static void cancel(struct job *job)
{
    start(job, APM2_APPROVAL_CANCEL, job_pass_json);
}

static void withdraw(struct job *job)
{
    start(job, APM2_APPROVAL_WITHDRAW, job_pass_json);
}

#define ID_MEMBER MUST_HAVE("id", shape_name, "The request's id.")
#define DIGEST_MEMBER                                                                              \
    MAY_HAVE("digest", shape_hash, "Only if this is its digest. Needed unless it is `bound`.")

static const struct shape shape_policy = {
    .kind = SHAPE_TEXT, .min = 1, .max = 200, .form = &form_word, .example = "\"deploy\""};
static const struct shape shape_reason = {.kind = SHAPE_TEXT, .max = 1024, .form = &form_text};

static const struct shape request_input = OBJECT_OF(
    "RequestApproval", MUST_HAVE("policy", shape_policy, "As `apm2 approval policy` names it."),
    MUST_HAVE("request", shape_any_object,
              "What is to be approved: usually {\"action\": {...}, \"reason\": \"...\"}."),
    MAY_HAVE("ttl_ms", shape_ttl, "It expires sooner than the policy says."));
static const struct shape vote_input = OBJECT_OF(
    "Vote", ID_MEMBER, DIGEST_MEMBER, MAY_HAVE("reason", shape_reason, "It goes into the ledger."));
static const struct shape use_input = OBJECT_OF("UseApproval", ID_MEMBER, DIGEST_MEMBER);
static const struct shape withdraw_input = OBJECT_OF("WithdrawApproval", ID_MEMBER);

const struct operation op_approval_request = {
    .id = "requestApproval",
    .tag = TAG,
    .summary = "Ask for an approval",
    .description = "To wait for the decision, watch the object that has the request's id.",
    .input = &request_input,
    .output = &shape_approval,
    .has_payload = true,
    .run = request,
};

const struct operation op_approval_approve = {
    .id = "approve",
    .tag = TAG,
    .summary = "Vote for a request",
    .description = "The policy has to list the caller's key. A requester cannot vote.",
    .input = &vote_input,
    .output = &shape_approval,
    .is_closed_to_logins = true,
    .run = approve,
};

const struct operation op_approval_deny = {
    .id = "deny",
    .tag = TAG,
    .summary = "Vote against a request",
    .input = &vote_input,
    .output = &shape_approval,
    .is_closed_to_logins = true,
    .run = deny,
};

const struct operation op_approval_retract = {
    .id = "retractVote",
    .tag = TAG,
    .summary = "Take a yes back",
    .description = "It works until the request is used. An approved request is pending again.",
    .input = &vote_input,
    .output = &shape_approval,
    .is_closed_to_logins = true,
    .run = retract,
};

const struct operation op_approval_cancel = {
    .id = "cancelApproval",
    .tag = TAG,
    .summary = "Stop an approved request before it is used",
    .description =
        "For an approver who said yes, a key that may change the policy, or the requester.",
    .input = &vote_input,
    .output = &shape_approval,
    .run = cancel,
};

const struct operation op_approval_use = {
    .id = "useApproval",
    .tag = TAG,
    .summary = "Use an approved request",
    .description = "It succeeds once, and only for the requester. Carry out the action afterwards.",
    .input = &use_input,
    .output = &shape_approval,
    .run = use,
};

const struct operation op_approval_withdraw = {
    .id = "withdrawApproval",
    .tag = TAG,
    .summary = "Take back a request",
    .input = &withdraw_input,
    .output = &shape_approval,
    .run = withdraw,
};

/* ---- reading ---- */

static void get(struct job *job)
{
    start(job, APM2_APPROVAL_GET, job_pass_json);
}

static const struct shape get_input = OBJECT_OF(nullptr, ID_MEMBER);

const struct operation op_approval_get = {
    .id = "getApproval",
    .tag = TAG,
    .summary = "Show a request and its votes",
    .input = &get_input,
    .output = &shape_approval,
    .run = get,
};

static const char *id_of(const json_t *approval)
{
    const char *id = json_string_value(json_object_get(approval, "id"));

    return id != nullptr ? id : "";
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(id_of(*(json_t *const *)a), id_of(*(json_t *const *)b));
}

static json_t *page_of(const struct job *job, json_t *const *approvals, size_t n)
{
    const char *after = job_has(job, "after") ? job_text(job, "after") : "";
    uint64_t limit = job_number(job, "limit", PAGE_ROWS_DEFAULT);
    json_t *rows = json_array();
    size_t first = 0, end;

    while (first < n && strcmp(id_of(approvals[first]), after) <= 0)
        first++;
    for (end = first; end < n && end - first < limit; end++)
        (void)json_array_append(rows, approvals[end]);
    return json_pack("{s:o, s:I, s:I, s:s*}", "approvals", rows, "count", (json_int_t)n, "skipped",
                     (json_int_t)first, "next", end < n ? id_of(approvals[end - 1]) : nullptr);
}

static void on_listed(struct job *job, struct apm2_call *call)
{
    json_t *answer = job_json_of(job, call);
    if (answer == nullptr)
        return;
    const json_t *all = json_object_get(answer, "approvals");
    json_t **selected = mem_new(json_array_size(all) + 1, sizeof(*selected));
    const char *prefix = job_wide_prefix(job);
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(all); i++)
        if (strncmp(id_of(json_array_get(all, i)), prefix, strlen(prefix)) == 0 &&
            caller_grants_cover(job->grants, id_of(json_array_get(all, i))) &&
            (!job_has(job, "state") ||
             json_equal(json_object_get(job->input, "state"),
                        json_object_get(json_array_get(all, i), "state"))))
            selected[n++] = json_array_get(all, i);
    qsort((void *)selected, n, sizeof(*selected), compare_ids);
    json_t *page = page_of(job, selected, n);
    (void)json_object_set(page, "history_pruned", json_object_get(answer, "history_pruned"));
    job_answer(job, page);
    free((void *)selected);
    json_decref(answer);
}

static void list(struct job *job)
{
    if (job_wide_prefix(job) != nullptr)
        start(job, APM2_APPROVAL_LIST, on_listed);
}

static const struct shape list_input = OBJECT_OF(
    nullptr,
    MAY_HAVE("prefix", shape_prefix, "Only ids that begin with this, such as \"deploy/\"."),
    MAY_HAVE("all", shape_flag, "Also those that have ended."),
    MAY_HAVE("history", shape_flag, "Also those that are only left in the ledger."),
    MAY_HAVE("since_ms", shape_ttl, "Likewise, if they ended at most so long ago."),
    MAY_HAVE("state", shape_id, "Only those in this state, ended or not."), PAGE_INPUT_MEMBERS);
static const struct shape shape_approvals = ARRAY_OF(shape_approval, 0, 0);
static const struct shape list_output = OBJECT_OF(
    "ApprovalPage", MUST_HAVE("approvals", shape_approvals, "Ordered by id."),
    MAY_HAVE("history_pruned", shape_flag, "Older requests may be missing."), PAGE_OUTPUT_MEMBERS);

const struct operation op_approval_list = {
    .id = "listApprovals",
    .tag = TAG,
    .summary = "List the requests that are pending or approved",
    .input = &list_input,
    .output = &list_output,
    .run = list,
};
