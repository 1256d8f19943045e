/* A candidate that has caught up says so, and asks for its place (EPOCH 6). */
#include "services/consensus/epochs/epochs.h"

#include <sodium.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"

constexpr unsigned JOIN_PERIOD_MS = 3000;
constexpr unsigned JOIN_EXPIRY_HEIGHTS = 1000;

bool joining_is_candidate(const struct epochs *epochs)
{
    const struct authority *authority = replica_authority(epochs->replica);
    struct card_view view;
    uint32_t cursor = 0;

    while (authority_next_card(authority, &cursor, &view))
        if (view.is_candidate && key_eq(&view.member.key, &epochs->roster->key))
            return true;
    return false;
}

/* The event that holds the signed statement, and the bundle around it: the same at both steps. */
struct joining {
    uint8_t event[EVENT_ENCODED_MAX];
    struct span events[1];
    struct bundle_draft draft;
};

/* Half of what genesis allows leaves room for validators that are a little behind. */
static uint64_t expiry_heights(const struct epochs *epochs)
{
    const uint64_t half = epochs->roster->genesis->parameters.bundle_expiry_heights_max / 2;

    return half < JOIN_EXPIRY_HEIGHTS ? half : JOIN_EXPIRY_HEIGHTS;
}

static void make_draft(const struct epochs *epochs, struct joining *ret_joining)
{
    const struct event_head head = {
        EVENT_EpochChanged,
        authority_schema_of(replica_authority(epochs->replica), EVENT_EpochChanged),
        epochs->joined_wall_ms, 0};
    const union event_payload payload = {
        .EpochChanged = {.id = span_of(epochs->roster->card.id, strlen(epochs->roster->card.id)),
                         .key = epochs->roster->card.key,
                         .instance = epochs->roster->card.instance,
                         .height = epochs->caught_up.height,
                         .block = epochs->caught_up.block,
                         .signature = epochs->caught_up.signature}};
    size_t size = event_encode(&head, &payload, ret_joining->event, sizeof(ret_joining->event));

    MUST(size > 0);
    ret_joining->events[0] = span_of(ret_joining->event, size);
    ret_joining->draft = (struct bundle_draft){
        .chain = epochs->roster->genesis->chain,
        .space = span_of(NAMESPACE_KERNEL, sizeof(NAMESPACE_KERNEL) - 1),
        .actor = epochs->roster->card.key,
        .nonce = epochs->joined_wall_ms,
        .expiry_height = epochs->caught_up.height + expiry_heights(epochs),
        .events = ret_joining->events,
        .n_events = 1,
    };
}

static void submit(struct epochs *epochs, struct span bytes)
{
    struct verify_job job = {.origin = epochs->roster->card.key, .from = VERIFY_VALIDATOR};

    if (bundle_parse(bytes, &epochs->roster->genesis->chain, &job.bundle) != BUNDLE_OK)
        return;
    job.id = job.bundle.id;
    job.body = body_new(bytes);
    if (clients_add(epochs->clients, &job) == MEMPOOL_ADDED)
        outbox_put(epochs->outbox, &job.id);
    body_unref(&job.body);
    LOG_INFO("joining", F_U64("height", epochs->caught_up.height),
             F_STR("meaning", "it has caught up and asks for its place among the validators"));
}

static void on_bundle_signed(void *context, uint64_t, const struct sig *signature)
{
    struct epochs *epochs = context;
    struct joining joining;
    uint8_t bytes[EVENT_ENCODED_MAX + 1024];

    make_draft(epochs, &joining);
    size_t size = bundle_assemble(&joining.draft, signature, bytes, sizeof(bytes));
    MUST(size > 0);
    submit(epochs, span_of(bytes, size));
}

static void on_caught_up_signed(void *context, uint64_t, const struct sig *signature)
{
    struct epochs *epochs = context;
    struct statement next = {.done = on_bundle_signed, .context = epochs};
    struct joining joining;

    epochs->caught_up.signature = *signature;
    make_draft(epochs, &joining);
    bundle_statement(&joining.draft, next.bytes);
    next.size = BUNDLE_STATEMENT_BYTES;
    (void)statements_ask(epochs->statements, &next); /* if not now, then with the next attempt */
}

void joining_turn(struct epochs *epochs, uint64_t now_ms)
{
    struct statement statement = {.done = on_caught_up_signed, .context = epochs};

    if (!epochs->driver->view.is_caught_up || now_ms < epochs->joined_ms + JOIN_PERIOD_MS ||
        epochs->driver->view.self != VALIDATOR_NONE || !joining_is_candidate(epochs))
        return;
    epochs->joined_ms = now_ms;
    epochs->joined_wall_ms = clock_wall_ms();
    epochs->caught_up = (struct caught_up){
        .height = epochs->driver->view.committed.height,
        .block = epochs->driver->view.committed.block,
        .who = {card_digest(span_of(epochs->roster->card.id, strlen(epochs->roster->card.id))),
                epochs->roster->card.key, epochs->roster->card.instance},
    };
    statement.size =
        statement_caught_up(&epochs->roster->genesis->chain, &epochs->caught_up, statement.bytes);
    (void)statements_ask(epochs->statements, &statement);
}
