/* Policies with their approvers and pending changes, and the names of keys. */
#include <string.h>

#include "common/platform/json/party_json.h"
#include "common/platform/json/json_field.h"
#include "services/gateway/native/operations.h"

#define TAG "Approvals"

static const struct shape shape_signers = ARRAY_OF(shape_hash, 0, 0);
const struct shape shape_party = OBJECT_OF(
    "Party", MAY_HAVE("member", shape_text, "In a joint namespace: the key's member, or `t0`."),
    MAY_HAVE("key", shape_hash, "The key that acted."),
    MAY_HAVE("login", shape_text, "The subject of its login. Show it with the member."),
    MAY_HAVE("signers", shape_signers, "In place of a key: those that approved the change."));

static const struct shape shape_person = OBJECT_OF(
    "NamedKey", MUST_HAVE("key", shape_hash, "A public key."),
    MAY_HAVE("name", shape_text, "Its name. Show it with the key's first digits."),
    CHOOSER_MEMBER("name_member"),
    MAY_HAVE("party", shape_party, "From /v1/key with `height`: who the key was in that block."),
    MAY_HAVE("named_by", shape_hash, "From /v1/key: the key that gave the name."),
    MAY_HAVE("group", shape_text, "Of a voter: its group."),
    MAY_HAVE("current_key", shape_hash, "What has become of the key by its own rotations."),
    MAY_HAVE("rotated", shape_flag, "Of a voter: its current key has replaced another."),
    MAY_HAVE("revoked", shape_flag, "Of a voter: it can no longer vote."),
    MAY_HAVE("capability", shape_text, "Of a voter: the capability that its vote rests on."));
static const struct shape shape_people = ARRAY_OF(shape_person, 0, 0);
static const struct shape shape_keys = ARRAY_OF(shape_hash, 0, 0);
static const struct shape shape_breaks = ARRAY_OF(shape_text, 0, 0);
static const struct shape shape_differences = ARRAY_OF(shape_any_object, 0, 0);
static const struct shape shape_change =
    OBJECT_OF("PolicyChange", MUST_HAVE("digest", shape_hash, "Of the next version."),
              MUST_HAVE("consents", shape_people, "The approvers who agree."),
              MAY_HAVE("proposer", shape_person, "The key that asked for it."),
              MAY_HAVE("changes", shape_differences,
                       "Each with `path`, `old` and `new`, if it was proposed."),
              MAY_HAVE("breaks", shape_breaks, "What it would no longer accept."));
static const struct shape shape_changes = ARRAY_OF(shape_change, 0, 0);
static const struct shape shape_policy = OBJECT_OF(
    "Policy", MUST_HAVE("policy", shape_text, "Its name."),
    MUST_HAVE("namespace", shape_text, "Its namespace."),
    MUST_HAVE("prefix", shape_text, "Of its requests."), MUST_HAVE("type", shape_text, "Its type."),
    MUST_HAVE("version", shape_number, "The version in force."),
    MUST_HAVE("need", shape_number, "How many approvers, or groups, decide a request or a change."),
    MUST_HAVE("approvers", shape_keys, "The listed keys."),
    MUST_HAVE("voters", shape_people, "The same with their names and standing."),
    MAY_HAVE("groups", shape_any_object, "The keys of each group, by its name."),
    MUST_HAVE("expires_after_ms", shape_number, "How long a request waits."),
    MAY_HAVE("veto", shape_flag, "False if an approver's cancellation is only its no."),
    MAY_HAVE("own_member", shape_flag, "False if the requester's member or group has no vote."),
    MUST_HAVE("retired", shape_flag, "It takes no new requests."),
    MUST_HAVE("pending", shape_changes, "The changes that wait for consent."));

static void on_policies(struct job *job, struct apm2_call *call)
{
    json_t *answer = job_json_of(job, call);

    if (answer == nullptr)
        return;
    json_t *policies = json_object_get(answer, "policies");
    for (size_t i = json_array_size(policies); i-- > 0;)
        if (!caller_grants_cover(job->grants, json_string_value(json_object_get(
                                                  json_array_get(policies, i), "prefix"))))
            (void)json_array_remove(policies, i);
    job_answer(job, answer);
}

static void list_policies(struct job *job)
{
    const struct apm2_approval_task task = {.verb = APM2_APPROVAL_POLICIES,
                                            .timeout_ms = job->timeout_ms};

    job_await(job, apm2_call_approval(job->session, &task, &job->call, &job->why), on_policies);
}

static const struct shape shape_policies = ARRAY_OF(shape_policy, 0, 0);
static const struct shape policies_output = OBJECT_OF(
    "Policies", MUST_HAVE("policies", shape_policies, "Those below the caller's prefix."));

const struct operation op_policy_list = {
    .id = "listPolicies",
    .tag = TAG,
    .summary = "List the policies with their approvers and pending changes",
    .input = &shape_nothing,
    .output = &policies_output,
    .run = list_policies,
};

/* The job's state is the answer so far. */
static json_t **answer_of(const struct job *job)
{
    return (json_t **)job->state;
}

static void release_answer(struct job *job)
{
    json_decref(*answer_of(job));
}

static void on_tenure(struct job *job, struct apm2_call *call)
{
    const uint64_t height = job_number(job, "height", 0);
    json_t *answer = job_json_of(job, call);
    struct key key = {{0}};

    if (answer == nullptr)
        return;
    const struct key_tenure tenure = tenure_of_json(
        json_u64(answer, "height") >= height ? json_object_get(answer, "tenure") : nullptr);
    (void)json_hex(json_object_get(job->input, "key"), sizeof(key.b), key.b);
    const struct party party = party_of_tenure(&key, &tenure, height);
    (void)json_object_set_new(*answer_of(job), "party", party_json(&party));
    json_decref(answer);
    job_answer(job, json_incref(*answer_of(job)));
}

static void on_name(struct job *job, struct apm2_call *call)
{
    const char *key = job_text(job, "key");
    json_t *answer = job_json_of(job, call);

    if (answer == nullptr)
        return;
    json_t *named = json_array_get(json_object_get(answer, "key_names"), 0);
    named = *answer_of(job) =
        named != nullptr ? json_incref(named) : json_pack("{s:s}", "key", key);
    json_decref(answer);
    (void)json_object_set(named, "name_member", json_object_get(named, "member"));
    (void)json_object_del(named, "member");
    if (job_has(job, "height"))
        job_ask(job, "key_member", json_pack("{s:s, s:b}", "key", key, "tenure", 1), on_tenure);
    else
        job_answer(job, json_incref(named));
}

static void get_name(struct job *job)
{
    job_ask(job, "key_names", json_pack("{s:s}", "key", job_text(job, "key")), on_name);
}

static const struct shape name_input = OBJECT_OF(
    nullptr, MUST_HAVE("key", shape_hash, "A public key."),
    MAY_HAVE("height", shape_number, "Of a record without `party` that the key has signed."));

const struct operation op_key_name = {
    .id = "getKeyName",
    .tag = TAG,
    .summary = "Show the name of a key, if it has one",
    .input = &name_input,
    .output = &shape_person,
    .run = get_name,
    .state_size = sizeof(json_t *),
    .release = release_answer,
};
