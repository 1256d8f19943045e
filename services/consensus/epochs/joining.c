/* A candidate that has caught up says so, and asks for its place (EPOCH 6). */
#include <sodium.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "services/consensus/node.h"

#define JOIN_PERIOD_MS 3000u
#define JOIN_EXPIRY_HEIGHTS 1000u

bool joining_is_candidate(const struct node *node)
{
    const struct authority *authority = replica_authority(node->replica);
    struct card_view view;
    uint32_t cursor = 0;

    while (authority_next_card(authority, &cursor, &view))
        if (view.is_candidate && key_eq(&view.member.key, &node->hello->key))
            return true;
    return false;
}

/* The event that holds the signed statement, and the bundle around it: the same at both steps. */
struct joining {
    uint8_t event[EVENT_ENCODED_MAX];
    struct span events[1];
    struct bundle_draft draft;
};

static void make_draft(const struct node *node, struct joining *ret_joining)
{
    const struct epochs *epochs = &node->epochs;
    const struct event_head head = {
        EVENT_EpochChanged,
        authority_schema_of(replica_authority(node->replica), EVENT_EpochChanged),
        epochs->joined_wall_ms, 0};
    const union event_payload payload = {
        .EpochChanged = {.id = span_of(epochs->self.id, strlen(epochs->self.id)),
                         .key = epochs->self.key,
                         .instance = epochs->self.instance,
                         .height = epochs->caught_up.height,
                         .block = epochs->caught_up.block,
                         .signature = epochs->caught_up.signature}};
    size_t size = event_encode(&head, &payload, ret_joining->event, sizeof(ret_joining->event));

    MUST(size > 0);
    ret_joining->events[0] = span_of(ret_joining->event, size);
    ret_joining->draft = (struct bundle_draft){
        .chain = node->genesis->chain,
        .space = span_of(NAMESPACE_KERNEL, sizeof(NAMESPACE_KERNEL) - 1),
        .actor = epochs->self.key,
        .nonce = epochs->joined_wall_ms,
        .expiry_height = epochs->caught_up.height + JOIN_EXPIRY_HEIGHTS,
        .events = ret_joining->events,
        .n_events = 1,
    };
}

static void submit(struct node *node, struct span bytes)
{
    struct verify_job job = {.origin = node->epochs.self.key, .from = VERIFY_VALIDATOR};

    if (bundle_parse(bytes, &node->genesis->chain, &job.bundle) != BUNDLE_OK)
        return;
    job.id = job.bundle.id;
    job.body = body_new(bytes);
    if (clients_add(node, &job) == MEMPOOL_ADDED)
        disseminate(node, &job.id);
    body_unref(&job.body);
    LOG_INFO("joining", F_U64("height", node->epochs.caught_up.height),
             F_STR("meaning", "it has caught up and asks for its place among the validators"));
}

static void on_bundle_signed(struct node *node, const struct statement *statement,
                             const struct sig *signature)
{
    struct joining joining;
    uint8_t bytes[EVENT_ENCODED_MAX + 1024];

    (void)statement;
    make_draft(node, &joining);
    size_t size = bundle_assemble(&joining.draft, signature, bytes, sizeof(bytes));
    MUST(size > 0);
    submit(node, span_of(bytes, size));
}

static void on_caught_up_signed(struct node *node, const struct statement *statement,
                                const struct sig *signature)
{
    struct statement next = {.done = on_bundle_signed};
    struct joining joining;

    (void)statement;
    node->epochs.caught_up.signature = *signature;
    make_draft(node, &joining);
    bundle_statement(&joining.draft, next.bytes);
    next.size = BUNDLE_STATEMENT_BYTES;
    (void)statements_ask(node, &next); /* if not now, then with the next attempt */
}

void joining_turn(struct node *node, uint64_t now_ms)
{
    struct epochs *epochs = &node->epochs;
    struct statement statement = {.done = on_caught_up_signed};

    if (node->view.self != VALIDATOR_NONE || !node->view.is_caught_up ||
        now_ms < epochs->joined_ms + JOIN_PERIOD_MS || !joining_is_candidate(node))
        return;
    epochs->joined_ms = now_ms;
    epochs->joined_wall_ms = clock_wall_ms();
    epochs->caught_up = (struct caught_up){
        .height = node->view.committed.height,
        .block = node->view.committed.block,
        .who = {card_digest(span_of(epochs->self.id, strlen(epochs->self.id))), epochs->self.key,
                epochs->self.instance},
    };
    statement.size =
        statement_caught_up(&node->genesis->chain, &epochs->caught_up, statement.bytes);
    (void)statements_ask(node, &statement);
}
