/* Checks with the validators who owns an existing key of a lock, and then accepts or deletes that
 * key. etcd_owner_check.h describes the steps. */
#include "services/gateway/etcd/steps/etcd_owner_check.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/pure/governance/rules.h"
#include "common/pure/object/object_edit.h"

/* Another member can create the key again after each delete, so the check gives up eventually. */
constexpr unsigned ROUNDS_MAX = 4;

/* A copy of the key that the run has found, because the run's result is freed before the check
 * ends. */
struct etcd_checked_key {
    struct etcd_name name;
    char lease[EVENT_RESOURCE_MAX + 1]; /* the lease that the key is named after */
    uint64_t revision, created;         /* the revisions of its last change and of its creation */
};

void etcd_owner_check_cancel(struct etcd_owner_check *check)
{
    pending_cancel(&check->pending);
}

/* Repeats the transaction, which finds the key again. etcd_owner_check_allows then recognises it by
 * its creation revision. */
static void accept_key(struct etcd_owner_check *check)
{
    check->accepted = check->key->created;
    check->again(check->request);
}

static void refuse(const struct etcd_owner_check *check)
{
    struct etcd_error error;

    (void)etcd_error_explain(&error, ETCD_DENIED,
                             "another caller has taken the key %.200s, which is named after the "
                             "lease; grant a new lease, and lock with that",
                             check->key->name.text);
    etcd_request_fail(check->request, &error);
}

/* ---- step 4: deleting a key that is not the client's ---- */

/* REVISION_MISMATCH means that the key has changed since it was read, so it is checked anew.
 * LEASE_NOT_HOLDER means that it is bound to another caller's lease, and cannot be deleted. */
static void on_deleted(void *state, struct apm2_call *call)
{
    struct etcd_owner_check *check = state;
    const enum outcome outcome = etcd_call_rejection(call);

    if (outcome == OUTCOME_LEASE_NOT_HOLDER)
        refuse(check);
    else if (outcome == OUTCOME_REVISION_MISMATCH || etcd_request_check(check->request, call))
        check->again(check->request);
}

static void delete_key(struct etcd_owner_check *check)
{
    UNCLEARED struct object_edits edits;

    edits.n = 1;
    edits.list[0] = (struct object_edit){.action = OBJECT_DELETE,
                                         .name = log_text(check->key->name.text),
                                         .has_if_revision = true,
                                         .if_revision = check->key->revision};
    etcd_request_change(check->request, &edits,
                        (struct etcd_callback){&check->pending, on_deleted, check});
}

/* ---- steps 2 and 3: checking the key's lease and grant ---- */

static void on_claimed(void *state, struct apm2_call *call)
{
    struct etcd_owner_check *check = state;
    const enum outcome outcome = etcd_call_rejection(call);

    if (outcome == OUTCOME_LEASE_LOST) /* the key belongs to an earlier grant of this ID */
        delete_key(check);
    else if (outcome == OUTCOME_LEASE_NOT_HOLDER)
        refuse(check);
    else if (etcd_request_check(check->request, call))
        accept_key(check);
}

/* LeaseClaimed changes nothing. It succeeds only if the grant is in force and belongs to the
 * signer. */
static void claim_lease(struct etcd_owner_check *check, const uint8_t grant[APM2_HASH_BYTES])
{
    struct etcd_request *request = check->request;
    const struct etcd_checked_key *key = check->key;
    char *text = json_into_text(json_pack("{s:s, s:{s:s, s:o}}", "type", "LeaseClaimed", "payload",
                                          "resource", key->lease, "lease_id",
                                          json_of_hex(grant, APM2_HASH_BYTES)),
                                JSON_COMPACT);
    const struct apm2_event_options options = {
        .size = sizeof(options), .json = text, .timeout_ms = etcd_request_left_ms(request)};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    exchange_note_write(request->exchange, span_of_text(key->lease), 1);
    if (apm2_call_event(caller_session(request->caller), &options, &call, &why))
        pending_start(&check->pending, call, on_claimed, check);
    else
        etcd_request_fail_for(request, &why);
    free(text);
}

/* Receives the key as the validators have it. The mirror's copy would not do, because the mirror
 * does not know which grant a key is bound to. */
static void on_key(void *state, struct apm2_call *call)
{
    struct etcd_owner_check *check = state;
    struct etcd_checked_key *key = check->key;

    if (!etcd_request_check(check->request, call))
        return;
    const struct apm2_objects *found = apm2_call_objects(call);
    if (found->n == 0) {
        check->again(check->request);
        return;
    }
    const struct apm2_object *object = found->list[0];
    key->revision = object->revision;
    key->created = object->created_revision;
    if (object->lease != nullptr && strcmp(object->lease, key->lease) == 0)
        claim_lease(check, object->lease_id);
    else
        delete_key(check);
}

/* ---- step 1: outside joint namespaces any key is accepted, as in etcd ---- */

static void on_member(void *state, struct apm2_call *call)
{
    struct etcd_owner_check *check = state;

    if (!etcd_request_check(check->request, call))
        return;
    json_t *answer = json_loads(apm2_call_json(call), 0, nullptr);
    const bool has_member = json_string_length(json_object_get(answer, "member")) > 0;
    json_decref(answer);
    if (has_member)
        etcd_request_list(
            check->request,
            (struct apm2_selection){.name = check->key->name.text, .omits_values = true},
            (struct etcd_callback){&check->pending, on_key, check});
    else
        accept_key(check);
}

/* Asks which member the caller's signing key belongs to. The answer is empty if there is none. */
static void ask_for_member(struct etcd_owner_check *check)
{
    struct etcd_request *request = check->request;
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;
    struct key own;

    apm2_session_actor(caller_session(request->caller), own.b);
    char *args =
        json_into_text(json_pack("{s:o}", "key", json_of_hex(own.b, sizeof(own.b))), JSON_COMPACT);
    const struct apm2_question question = {"key_member", args, etcd_request_left_ms(request)};
    if (apm2_call_ask(caller_session(request->caller), &question, &call, &why))
        pending_start(&check->pending, call, on_member, check);
    else
        etcd_request_fail_for(request, &why);
    free(args);
}

static void remember(struct etcd_owner_check *check, struct etcd_entry entry)
{
    if (check->key == nullptr)
        check->key = etcd_arena_new(&check->request->arena, 1, sizeof(*check->key));
    struct etcd_checked_key *key = check->key;
    key->created = entry.found->created_revision;
    (void)snprintf(key->name.text, sizeof(key->name.text), "%s", entry.found->name);
    (void)snprintf(key->lease, sizeof(key->lease), "%s", entry.lease);
}

bool etcd_owner_check_allows(struct etcd_owner_check *check, struct etcd_entry entry)
{
    if (entry.found == nullptr || entry.found->created_revision == check->accepted)
        return true;
    remember(check, entry);
    if (++check->n_rounds > ROUNDS_MAX)
        refuse(check);
    else
        ask_for_member(check);
    return false;
}
