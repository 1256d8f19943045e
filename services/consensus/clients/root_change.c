/* An approved change of a namespace's root, the acts of a joint root, or a void may have no actor
 * to submit them. The operator hands them to this node over the local socket, and the validator's
 * key signs the bundle.
 *
 * A NamespaceRootReplaced comes as its `payload`. Acts may be too large for one query, so they come
 * as pieces of `events` with an `offset` and the whole `size`: a msgpack bin for each event record,
 * beginning with the RootActsApproved. A ProposalVoided comes in the same form. */
#include "common/platform/json/json_field.h"
#include "services/consensus/authority/submission/permit.h"
#include "services/consensus/clients/clients.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/consensus/query/query.h"

constexpr unsigned EXPIRY_HEIGHTS = 1000;
#define BUNDLE_ROOM (BUNDLE_BYTES_MAX + 8u * KIB)

struct root_change {
    bool is_signing; /* otherwise it waits for further pieces */
    size_t n_received;
    uint8_t received[BUNDLE_BYTES_MAX]; /* the draft borrows from it */
    uint8_t event[EVENT_ENCODED_MAX];
    struct span events[BUNDLE_EVENTS_MAX];
    struct bundle_draft draft;
    uint8_t bundle[BUNDLE_ROOM];
};

static bool receive(struct query_args *args, const char *name, struct root_change *change)
{
    const char *hex = json_text(query_json(args), name);
    const uint64_t offset = query_u64(args, "offset", 0), size = strlen(hex) / 2;

    if (size == 0 || offset > change->n_received || size > sizeof(change->received) - offset ||
        !hex_decode(hex, size, change->received + offset))
        return false;
    change->n_received = offset + size;
    return true;
}

static bool read_new_root(const struct authority *authority, struct root_change *change)
{
    const struct event_head head = {EVENT_NamespaceRootReplaced,
                                    authority_schema_of(authority, EVENT_NamespaceRootReplaced),
                                    clock_wall_ms(), 0};
    union event_payload payload;

    if (event_payload_decode(head.type, span_of(change->received, change->n_received), &payload)
            .verdict != PAYLOAD_OK)
        return false;
    const size_t size = event_encode(&head, &payload, change->event, sizeof(change->event));
    MUST(size > 0);
    change->events[0] = span_of(change->event, size);
    change->draft =
        (struct bundle_draft){.space = payload.NamespaceRootReplaced.name, .n_events = 1};
    return true;
}

static bool read_acts(struct root_change *change)
{
    struct reader reader = reader_of(span_of(change->received, change->n_received));
    union event_payload payload;
    struct wire_event first;
    uint32_t n = 0;

    while (reader.verdict == WIRE_OK && !reader_is_done(&reader) && n < BUNDLE_EVENTS_MAX)
        change->events[n++] = reader_bin(&reader, EVENT_BYTES_MAX);
    if (reader.verdict != WIRE_OK ||
        wire_decode_as(WIRE_event, change->events[0], &first) != WIRE_OK)
        return false;
    const enum event_type type = event_type_of(first.type);
    if ((type != EVENT_RootActsApproved && type != EVENT_ProposalVoided) ||
        event_payload_decode(type, first.payload, &payload).verdict != PAYLOAD_OK)
        return false;
    change->draft =
        (struct bundle_draft){.space = type == EVENT_ProposalVoided ? log_text(NAMESPACE_KERNEL)
                                                                    : payload.RootActsApproved.name,
                              .n_events = n};
    return true;
}

static void complete_draft(const struct clients *clients, struct root_change *change)
{
    const uint64_t heights =
        authority_count(replica_authority(clients->replica)).limits.expiry_heights_max;
    struct bundle_draft *draft = &change->draft;

    draft->chain = clients->roster->genesis->chain;
    draft->actor = clients->roster->card.key;
    draft->expiry_height = clients->driver->view.committed.height +
                           (heights < EXPIRY_HEIGHTS ? heights : EXPIRY_HEIGHTS);
    draft->events = change->events;
    randombytes_buf(&draft->nonce, sizeof(draft->nonce));
}

static enum bundle_verdict assemble(struct root_change *change, const struct sig *signature,
                                    struct bundle_view *ret_bundle)
{
    size_t size = bundle_assemble(&change->draft, signature, change->bundle, BUNDLE_ROOM);

    if (size == 0)
        return BUNDLE_TOO_LARGE;
    return bundle_parse(span_of(change->bundle, size), &change->draft.chain, ret_bundle);
}

static enum outcome predict(const struct clients *clients, const struct bundle_view *bundle)
{
    const struct authority *authority = replica_authority(clients->replica);
    const uint64_t height = clients->driver->view.committed.height + 1;
    const uint64_t time_ms = driver_next_block_ms(clients->driver);
    struct members next = {.n = 0};
    struct permit permit;

    if (bundle->is_config)
        return authority_judge_change(authority, bundle, height, time_ms, &next);
    if (bundle_first_type(bundle) == EVENT_RootActsApproved &&
        !authority_is_joint(authority, bundle->body.space))
        return OUTCOME_NOT_JOINT;
    authority_permit(authority, bundle, time_ms, &permit);
    return permit.verdict != PERMIT_ORDER ? (enum outcome)permit.codes[0]
                                          : authority_admit(authority, bundle, height).code;
}

/* The signer is asked only for a change that would be applied. */
static enum apm_err judge(const struct clients *clients, struct root_change *change,
                          struct error_detail *ret_detail)
{
    const struct bundle_limits limits = genesis_bundle_limits(clients->roster->genesis);
    struct bundle_view bundle;
    enum bundle_verdict verdict = assemble(change, &(struct sig){{0}}, &bundle);

    if (verdict == BUNDLE_OK)
        verdict = bundle_check_limits(&bundle, &limits);
    if (verdict == BUNDLE_OK)
        verdict = bundle_check_proofs(&bundle, &change->draft.chain);
    if (verdict != BUNDLE_OK)
        return explain(ret_detail, APM_ERR_BAD_INPUT, "%s", bundle_verdict_text(verdict));
    const enum outcome code = predict(clients, &bundle);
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
        admin_error_body(&body, text, nullptr);
    admin_answer(clients->env->admin, ticket, err, buf_span(&body));
    buf_release(&body);
}

static void finish(struct clients *clients, uint64_t ticket, enum apm_err err, const char *text)
{
    answer(clients, ticket, err, text);
    free(clients->root_change);
    clients->root_change = nullptr;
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
    const bool has_acts = query_has(args, "events");

    if (clients->driver->phase != NODE_RUNNING)
        return explain(ret_detail, APM_ERR_BUSY, "the node is starting or stopping");
    if (clients->roster->self >= clients->roster->members->n)
        return explain(ret_detail, APM_ERR_REJECTED, "this node is no validator: ask another");
    const bool is_received = receive(args, has_acts ? "events" : "payload", change);
    if (is_received && change->n_received < query_u64(args, "size", 0)) {
        answer(clients, ticket, APM_OK, "");
        return APM_OK;
    }
    if (!is_received || !(has_acts ? read_acts(change)
                                   : read_new_root(replica_authority(clients->replica), change)))
        return explain(
            ret_detail, APM_ERR_BAD_INPUT, "%s",
            has_acts ? "events: the pieces are malformed, or another submission came in between"
                     : "payload: that of a NamespaceRootReplaced in hex expected");
    complete_draft(clients, change);
    enum apm_err err = judge(clients, change, ret_detail);
    if (err != APM_OK)
        return err;
    bundle_statement(&change->draft, statement.bytes);
    change->is_signing = true;
    if (!statements_ask(clients->statements, &statement))
        return explain(ret_detail, APM_ERR_BUSY, "the signer has no time now");
    return APM_OK;
}

void root_change_begin(struct clients *clients, uint64_t ticket, struct query_args *args)
{
    struct error_detail detail = {""};

    if (clients->root_change != nullptr && clients->root_change->is_signing) {
        answer(clients, ticket, APM_ERR_BUSY, "another change of a root is being signed");
        return;
    }
    if (clients->root_change == nullptr)
        clients->root_change = mem_new(1, sizeof(*clients->root_change));
    enum apm_err err = ask_signer(clients, ticket, args, &detail);
    if (err != APM_OK)
        finish(clients, ticket, err, detail.text);
}
