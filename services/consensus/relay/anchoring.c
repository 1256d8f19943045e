/* Anti-entropy cannot read the validator's key, so its anchors are signed and submitted here. */
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/event/approval.h"
#include "services/consensus/authority/governance/observations.h"
#include "services/consensus/relay/relay.h"

constexpr unsigned EXPIRY_HEIGHTS = 1000;

struct anchor_bundle {
    uint8_t event[EVENT_BYTES_MAX];
    struct span events[1];
    struct bundle_draft draft;
    uint8_t bytes[EVENT_BYTES_MAX + KIB];
};

static void reply(struct relay *relay, const struct client_ref *client, enum wire_id id,
                  const void *message)
{
    struct clients *clients = relay->reads->clients;
    size_t size = wire_encode(id, message, clients->frame, FRAME_BYTES_MAX);

    MUST(size > 0);
    clients_send(clients, client, span_of(clients->frame, size));
}

static void tell_joint(struct relay *relay)
{
    const struct joint_spaces joint =
        observations_joint_spaces(replica_authority_now(relay->reads->replica));

    relay->told_epoch = core_set(relay->reads->driver->core)->epoch;
    reply(relay, &relay->follower, WIRE_joint_news,
          &(struct wire_joint_news){space_set_span(&joint.all), space_set_span(&joint.founded)});
}

/* Each change of a root begins a new epoch. */
void anchoring_turn(struct relay *relay)
{
    const struct driver *driver = relay->reads->driver;

    if (driver->phase == NODE_RUNNING && relay->told_epoch != core_set(driver->core)->epoch)
        tell_joint(relay);
}

static void tell_newest(struct relay *relay, const struct client_ref *client,
                        const struct hash *known)
{
    const struct newest_anchor *newest =
        observations_newest(replica_authority_now(relay->reads->replica));
    const struct wire_anchor_news news = {
        newest->manifest, newest->seq,
        span_of(newest->payload, hash_eq(known, &newest->manifest) ? 0 : newest->size)};

    relay->follower = *client;
    tell_joint(relay);
    reply(relay, client, WIRE_anchor_news, &news);
    if (newest->number > 0 && newest->seq < anchor_first_seq(store_floor(relay->reads->store),
                                                             log_text(NAMESPACE_KERNEL)))
        reply(relay, client, WIRE_anchor_pruned, &(struct wire_anchor_pruned){newest->manifest});
}

static void on_anchor_signed(void *context, uint64_t ticket, const struct sig *signature)
{
    struct relay *relay = context;
    const struct approval approval = {relay->reads->roster->card.key, *signature};
    const struct wire_anchor_vote vote = {relay->signing[ticket],
                                          span_of(&approval, sizeof(approval)), 0};

    reply(relay, &relay->anchorer, WIRE_anchor_vote, &vote);
}

static void sign(struct relay *relay, const struct client_ref *client, struct span anchor)
{
    struct statement statement = {.size = APPROVAL_STATEMENT_BYTES,
                                  .context = relay,
                                  .ticket = relay->n_signed % STATEMENTS_MAX,
                                  .done = on_anchor_signed};
    union event_payload payload;

    if (event_payload_decode(EVENT_ObservationsAnchored, anchor, &payload).verdict != PAYLOAD_OK)
        return;
    const struct hash content = approval_content_of_anchor(&payload.ObservationsAnchored);
    approval_statement(&relay->reads->roster->genesis->chain, &content, statement.bytes);
    if (!statements_ask(relay->reads->statements, &statement))
        return;
    relay->anchorer = *client;
    relay->signing[relay->n_signed++ % STATEMENTS_MAX] = content;
}

/* Returns why the other validators would refuse the bundle, or nullptr. */
static const char *judge(const struct clients *clients, struct span bytes,
                         struct bundle_view *ret_bundle)
{
    const struct genesis *genesis = clients->roster->genesis;
    const struct bundle_limits limits = genesis_bundle_limits(genesis);
    enum bundle_verdict verdict = bundle_parse(bytes, &genesis->chain, ret_bundle);

    if (verdict == BUNDLE_OK)
        verdict = bundle_check_limits(ret_bundle, &limits);
    if (verdict == BUNDLE_OK)
        verdict = bundle_check_proofs(ret_bundle, &genesis->chain);
    if (verdict != BUNDLE_OK)
        return bundle_verdict_text(verdict);
    const enum outcome code = clients_admit(clients, ret_bundle).code;
    return code == OUTCOME_APPLIED ? nullptr : outcome_name((uint8_t)code);
}

static void on_bundle_signed(void *context, uint64_t, const struct sig *signature)
{
    struct relay *relay = context;
    struct clients *clients = relay->reads->clients;
    struct anchor_bundle *made = relay->submitted;
    struct verify_job job = {.origin = clients->roster->card.key, .from = VERIFY_VALIDATOR};
    size_t size = bundle_assemble(&made->draft, signature, made->bytes, sizeof(made->bytes));
    const char *refusal = judge(clients, span_of(made->bytes, size), &job.bundle);

    if (refusal == nullptr) {
        job.id = job.bundle.id;
        job.body = body_new(job.bundle.bytes);
        if (clients_add(clients, &job) == MEMPOOL_ADDED)
            outbox_put(clients->outbox, &job.id);
        body_unref(&job.body);
    } else {
        LOG_WARN("anchor_refused", F_STR("reason", refusal));
    }
    free(made);
    relay->submitted = nullptr;
}

/* Anti-entropy tries again if its anchor does not appear in the ledger. */
static void submit(struct relay *relay, struct span anchor)
{
    const struct reads *reads = relay->reads;
    const struct authority *authority = replica_authority(reads->replica);
    const uint64_t heights = authority_count(authority).limits.expiry_heights_max;
    struct statement statement = {
        .size = BUNDLE_STATEMENT_BYTES, .context = relay, .done = on_bundle_signed};
    const struct wire_event event = {
        .type = log_text(event_info(EVENT_ObservationsAnchored)->name),
        .schema = authority_schema_of(authority, EVENT_ObservationsAnchored),
        .canonicalizer = log_text(EVENT_CANONICALIZER),
        .canonicalizer_version = EVENT_CANONICALIZER_VERSION,
        .hlc_wall_ms = clock_wall_ms(),
        .payload = anchor,
    };

    if (relay->submitted != nullptr)
        return;
    struct anchor_bundle *made = mem_new(1, sizeof(*made));
    made->events[0] =
        span_of(made->event, wire_encode(WIRE_event, &event, made->event, sizeof(made->event)));
    /* Attempts while no block is made share a nonce, so only one of them is ordered. */
    made->draft = (struct bundle_draft){
        .chain = reads->roster->genesis->chain,
        .space = log_text(NAMESPACE_KERNEL),
        .actor = reads->roster->card.key,
        .nonce = reads->driver->view.committed.height + 1,
        .expiry_height = reads->driver->view.committed.height +
                         (heights < EXPIRY_HEIGHTS ? heights : EXPIRY_HEIGHTS),
        .events = made->events,
        .n_events = 1,
    };
    bundle_statement(&made->draft, statement.bytes);
    if (statements_ask(reads->statements, &statement))
        relay->submitted = made;
    else
        free(made);
}

bool anchoring_take(struct relay *relay, const struct client_ref *client,
                    const struct wire_message *message)
{
    if (message->id != WIRE_anchor_query && message->id != WIRE_anchor_sign &&
        message->id != WIRE_anchor_submit)
        return false;
    if (relay->reads->driver->phase != NODE_RUNNING)
        return true;
    if (message->id == WIRE_anchor_query)
        tell_newest(relay, client, &message->anchor_query.known);
    else if (message->id == WIRE_anchor_sign)
        sign(relay, client, message->anchor_sign.anchor);
    else
        submit(relay, message->anchor_submit.anchor);
    return true;
}
