#include "services/gateway/etcd/steps/etcd_adoption.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/pure/governance/rules.h"
#include "common/pure/object/object_edit.h"

/* Another member can create the key again after each delete. */
constexpr unsigned ROUNDS_MAX = 4;

/* What was found, after the run has freed it. */
struct etcd_adoptee {
    struct etcd_name name;
    char lease[EVENT_RESOURCE_MAX + 1]; /* after which it is named */
    uint64_t revision, created;
};

void etcd_adoption_cancel(struct etcd_adoption *adoption)
{
    pending_cancel(&adoption->pending);
}

static void adopt(struct etcd_adoption *adoption)
{
    adoption->accepted = adoption->key->created;
    adoption->again(adoption->request);
}

static void refuse(const struct etcd_adoption *adoption)
{
    struct etcd_error error;

    (void)etcd_error_explain(&error, ETCD_DENIED,
                             "another caller has taken the key %.200s, which is named after the "
                             "lease; grant a new lease, and lock with that",
                             adoption->key->name.text);
    etcd_request_fail(adoption->request, &error);
}

/* ---- a key that is not the client's ---- */

static void on_deleted(void *state, struct apm2_call *call)
{
    struct etcd_adoption *adoption = state;
    const enum outcome outcome = etcd_call_rejection(call);

    if (outcome == OUTCOME_LEASE_NOT_HOLDER)
        refuse(adoption);
    else if (outcome == OUTCOME_REVISION_MISMATCH || etcd_request_check(adoption->request, call))
        adoption->again(adoption->request);
}

static void delete_key(struct etcd_adoption *adoption)
{
    UNCLEARED struct object_edits edits;

    edits.n = 1;
    edits.list[0] = (struct object_edit){.action = OBJECT_DELETE,
                                         .name = log_text(adoption->key->name.text),
                                         .has_if_revision = true,
                                         .if_revision = adoption->key->revision};
    etcd_request_change(adoption->request, &edits,
                        (struct etcd_sequel){&adoption->pending, on_deleted, adoption});
}

/* ---- a key on a lease of the right name ---- */

static void on_claimed(void *state, struct apm2_call *call)
{
    struct etcd_adoption *adoption = state;
    const enum outcome outcome = etcd_call_rejection(call);

    if (outcome == OUTCOME_LEASE_LOST) /* the key has outlasted an earlier grant of the ID */
        delete_key(adoption);
    else if (outcome == OUTCOME_LEASE_NOT_HOLDER)
        refuse(adoption);
    else if (etcd_request_check(adoption->request, call))
        adopt(adoption);
}

/* A claim changes nothing, and succeeds only for a grant that is in force and the signer's. */
static void claim_lease(struct etcd_adoption *adoption, const uint8_t grant[APM2_HASH_BYTES])
{
    struct etcd_request *request = adoption->request;
    const struct etcd_adoptee *key = adoption->key;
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
        pending_start(&adoption->pending, call, on_claimed, adoption);
    else
        etcd_request_fail_for(request, &why);
    free(text);
}

/* A mirror does not know to which grant of a lease a key is bound, so the validators are asked. */
static void on_key(void *state, struct apm2_call *call)
{
    struct etcd_adoption *adoption = state;
    struct etcd_adoptee *key = adoption->key;

    if (!etcd_request_check(adoption->request, call))
        return;
    const struct apm2_objects *found = apm2_call_objects(call);
    if (found->n == 0) {
        adoption->again(adoption->request);
        return;
    }
    const struct apm2_object *object = found->list[0];
    key->revision = object->revision;
    key->created = object->created_revision;
    if (object->lease != nullptr && strcmp(object->lease, key->lease) == 0)
        claim_lease(adoption, object->lease_id);
    else
        delete_key(adoption);
}

/* ---- outside joint namespaces, any key is adopted, as in etcd ---- */

static void on_member(void *state, struct apm2_call *call)
{
    struct etcd_adoption *adoption = state;

    if (!etcd_request_check(adoption->request, call))
        return;
    json_t *answer = json_loads(apm2_call_json(call), 0, nullptr);
    const bool has_member = json_string_length(json_object_get(answer, "member")) > 0;
    json_decref(answer);
    if (has_member)
        etcd_request_list(
            adoption->request,
            (struct apm2_selection){.name = adoption->key->name.text, .omits_values = true},
            (struct etcd_sequel){&adoption->pending, on_key, adoption});
    else
        adopt(adoption);
}

static void ask_for_member(struct etcd_adoption *adoption)
{
    struct etcd_request *request = adoption->request;
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;
    struct key own;

    apm2_session_actor(caller_session(request->caller), own.b);
    char *args =
        json_into_text(json_pack("{s:o}", "key", json_of_hex(own.b, sizeof(own.b))), JSON_COMPACT);
    const struct apm2_question question = {"key_member", args, etcd_request_left_ms(request)};
    if (apm2_call_ask(caller_session(request->caller), &question, &call, &why))
        pending_start(&adoption->pending, call, on_member, adoption);
    else
        etcd_request_fail_for(request, &why);
    free(args);
}

static void remember(struct etcd_adoption *adoption, struct etcd_entry entry)
{
    if (adoption->key == nullptr)
        adoption->key = etcd_arena_new(&adoption->request->arena, 1, sizeof(*adoption->key));
    struct etcd_adoptee *key = adoption->key;
    key->created = entry.found->created_revision;
    (void)snprintf(key->name.text, sizeof(key->name.text), "%s", entry.found->name);
    (void)snprintf(key->lease, sizeof(key->lease), "%s", entry.lease);
}

bool etcd_adoption_allows(struct etcd_adoption *adoption, struct etcd_entry entry)
{
    if (entry.found == nullptr || entry.found->created_revision == adoption->accepted ||
        exchange_rules(adoption->request->exchange) < RULES_JOINT)
        return true;
    remember(adoption, entry);
    if (++adoption->n_rounds > ROUNDS_MAX)
        refuse(adoption);
    else
        ask_for_member(adoption);
    return false;
}
