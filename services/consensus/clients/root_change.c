/* An approved change of a namespace's root may have no actor to submit it. The operator hands it to
 * this node over the local socket, and the validator's key signs the bundle. */
#include "services/consensus/clients/clients.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/consensus/query/query.h"

#define EXPIRY_HEIGHTS 1000u
#define BUNDLE_ROOM (EVENT_ENCODED_MAX + KIB)

struct root_change {
    uint8_t payload[EVENT_ENCODED_MAX]; /* the draft borrows the namespace's name from it */
    uint8_t event[EVENT_ENCODED_MAX];
    struct span events[1];
    struct bundle_draft draft;
    uint8_t bundle[BUNDLE_ROOM];
};

static bool read_payload(struct query_args *args, struct root_change *change,
                         union event_payload *ret_payload)
{
    const json_t *json = query_json(args);
    const char *hex = json_string_value(json_object_get(json, "payload"));
    size_t size = hex != NULL ? strlen(hex) / 2 : 0;
    bool is_read =
        size > 0 && size <= sizeof(change->payload) && hex_decode(hex, size, change->payload);

    return is_read && event_payload_decode(EVENT_NamespaceRootReplaced,
                                           span_of(change->payload, size), ret_payload)
                              .verdict == PAYLOAD_OK;
}

static void make_draft(const struct clients *clients, const union event_payload *payload,
                       struct root_change *change)
{
    const struct authority *authority = replica_authority(clients->replica);
    const struct event_head head = {EVENT_NamespaceRootReplaced,
                                    authority_schema_of(authority, EVENT_NamespaceRootReplaced),
                                    clock_wall_ms(), 0};
    uint64_t heights = authority_count(authority).limits.expiry_heights_max;
    size_t size = event_encode(&head, payload, change->event, sizeof(change->event));

    MUST(size > 0);
    change->events[0] = span_of(change->event, size);
    change->draft = (struct bundle_draft){
        .chain = clients->roster->genesis->chain,
        .space = payload->NamespaceRootReplaced.name,
        .actor = clients->roster->card.key,
        .expiry_height = clients->driver->view.committed.height +
                         (heights < EXPIRY_HEIGHTS ? heights : EXPIRY_HEIGHTS),
        .events = change->events,
        .n_events = 1,
    };
    randombytes_buf(&change->draft.nonce, sizeof(change->draft.nonce));
}

static enum bundle_verdict assemble(struct root_change *change, const struct sig *signature,
                                    struct bundle_view *ret_bundle)
{
    size_t size = bundle_assemble(&change->draft, signature, change->bundle, BUNDLE_ROOM);

    MUST(size > 0);
    return bundle_parse(span_of(change->bundle, size), &change->draft.chain, ret_bundle);
}

/* The signer is asked only for a change that would be applied. */
static enum apm_err judge(const struct clients *clients, struct root_change *change,
                          struct error_detail *ret_detail)
{
    const struct bundle_limits limits = genesis_bundle_limits(clients->roster->genesis);
    struct bundle_view bundle;
    struct members next = {.n = 0};
    enum bundle_verdict verdict = assemble(change, &(struct sig){{0}}, &bundle);

    if (verdict == BUNDLE_OK)
        verdict = bundle_check_limits(&bundle, &limits);
    if (verdict == BUNDLE_OK)
        verdict = bundle_check_proofs(&bundle, &change->draft.chain);
    if (verdict != BUNDLE_OK)
        return explain(ret_detail, APM_ERR_BAD_INPUT, "%s", bundle_verdict_text(verdict));
    const enum outcome code = authority_judge_change(replica_authority(clients->replica), &bundle,
                                                     clients->driver->view.committed.height + 1,
                                                     driver_next_block_ms(clients->driver), &next);
    if (code != OUTCOME_APPLIED)
        return explain(ret_detail, APM_ERR_REJECTED, "%s: %s", outcome_name((uint8_t)code),
                       outcome_text((uint8_t)code));
    return APM_OK;
}

/* `text` is the bundle's id, or what went wrong. */
static void answer(const struct clients *clients, uint64_t ticket, enum apm_err err,
                   const char *text)
{
    struct buf body;

    buf_init(&body, 1u * KIB);
    if (err == APM_OK)
        err = admin_body(json_pack("{s:s}", "bundle", text), &body);
    else
        admin_error_body(&body, text, NULL);
    admin_answer(clients->env->admin, ticket, err, buf_span(&body));
    buf_release(&body);
}

static void finish(struct clients *clients, uint64_t ticket, enum apm_err err, const char *text)
{
    answer(clients, ticket, err, text);
    free(clients->root_change);
    clients->root_change = NULL;
}

static void on_signed(void *context, uint64_t ticket, const struct sig *signature)
{
    struct clients *clients = context;
    struct verify_job job = {.origin = clients->roster->card.key, .from = VERIFY_VALIDATOR};

    MUST(assemble(clients->root_change, signature, &job.bundle) == BUNDLE_OK);
    job.id = job.bundle.id;
    job.body = body_new(job.bundle.bytes);
    const enum mempool_verdict verdict = clients_add(clients, &job);
    body_unref(&job.body);
    if (verdict != MEMPOOL_ADDED) {
        finish(clients, ticket, APM_ERR_BUSY, mempool_verdict_text(verdict));
        return;
    }
    outbox_put(clients->outbox, &job.id);
    LOG_INFO("root_change_submitted", F_HASH("bundle", &job.id));
    finish(clients, ticket, APM_OK, hash_to_text(&job.id).text);
}

static enum apm_err ask_signer(struct clients *clients, uint64_t ticket, struct query_args *args,
                               struct error_detail *ret_detail)
{
    struct statement statement = {
        .size = BUNDLE_STATEMENT_BYTES, .context = clients, .ticket = ticket, .done = on_signed};
    struct root_change *change = clients->root_change;
    union event_payload payload;

    if (clients->driver->phase != NODE_RUNNING)
        return explain(ret_detail, APM_ERR_BUSY, "the node is starting or stopping");
    if (clients->roster->self >= clients->roster->members->n)
        return explain(ret_detail, APM_ERR_REJECTED, "this node is no validator: ask another");
    if (!read_payload(args, change, &payload))
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "payload: that of a NamespaceRootReplaced in hex expected");
    make_draft(clients, &payload, change);
    enum apm_err err = judge(clients, change, ret_detail);
    if (err != APM_OK)
        return err;
    bundle_statement(&change->draft, statement.bytes);
    if (!statements_ask(clients->statements, &statement))
        return explain(ret_detail, APM_ERR_BUSY, "the signer has no time now");
    return APM_OK;
}

void root_change_begin(struct clients *clients, uint64_t ticket, struct query_args *args)
{
    struct error_detail detail = {""};

    if (clients->root_change != NULL) {
        answer(clients, ticket, APM_ERR_BUSY, "another change of a root is being signed");
        return;
    }
    clients->root_change = mem_new(1, sizeof(*clients->root_change));
    enum apm_err err = ask_signer(clients, ticket, args, &detail);
    if (err != APM_OK)
        finish(clients, ticket, err, detail.text);
}
