/* The outcome of a bundle that was committed before: a client asks again after a lost answer and
 * must learn the same thing. It sends the same bytes, or another bundle with the same nonce and the
 * same events, which is the same request. */
#include "services/consensus/clients/clients.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/ledger/query/ledger_view.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/owner.h"
#include "common/pure/event/outcome.h"
#include "common/pure/event/refusal.h"
#include "services/consensus/clients/outcome_leases.h"
#include "services/consensus/clients/past_revisions.h"

/* The node's own operators count as one connection. */
#define OPERATORS_CONNECTION UINT64_MAX
/* Far more than any cluster commits: each block waits for signatures of the one before. */
constexpr unsigned BLOCKS_PER_MS_MAX = 10;

struct past_outcome {
    struct past_question question;
    struct clients *clients;
    struct client_ref client;
    struct hash bundle;
    struct body *body;      /* as sent now; nullptr: not at hand */
    uint64_t first_use;     /* the block that first used its nonce; 0: the state has forgotten it */
    uint64_t expiry_height; /* 0: not known */
    bool is_recent;         /* its row was on the way to the store when it was looked for */
    bool is_repeat;         /* another bundle had its nonce: looked for in the block at `height` */
    uint64_t floor;         /* when the search began */
    uint64_t height;
    uint64_t index;
    bool is_told;
    /* Only for an outcome with revisions: its namespace, and that one's records before the block.
     */
    struct ledger *names;
    bool has_first_seq;
    uint64_t first_seq;
};

static void release(struct past_outcome *past)
{
    past_line_remove(&past->clients->past_line, &past->question);
    body_unref(&past->body);
    free(past->names);
    free(past);
}

static void start_waiting(struct clients *clients);

static void finish(struct past_outcome *past)
{
    struct clients *clients = past->clients;

    release(past);
    start_waiting(clients);
}

static void tell(struct past_outcome *past, enum apm_err err, const char *detail)
{
    clients_reply(past->clients, &past->client, &past->bundle, err, detail);
    past->is_told = true;
}

/* Only when it was made may differ. */
static bool is_same_event(struct span a, struct span b)
{
    struct wire_event one, other;

    return wire_decode_as(WIRE_event, a, &one) == WIRE_OK &&
           wire_decode_as(WIRE_event, b, &other) == WIRE_OK && span_eq(one.type, other.type) &&
           span_eq(one.payload, other.payload);
}

static bool has_same_events(const struct bundle_view *a, const struct bundle_view *b)
{
    size_t cursor_a = 0, cursor_b = 0;
    struct span event_a, event_b;

    if (a->events.n != b->events.n || !span_eq(a->body.space, b->body.space))
        return false;
    while (blobs_next(&a->events, &cursor_a, &event_a) &&
           blobs_next(&b->events, &cursor_b, &event_b))
        if (!is_same_event(event_a, event_b))
            return false;
    return true;
}

static bool is_meant(const struct past_outcome *past, uint64_t index,
                     const struct bundle_view *bundle)
{
    if (!past->is_repeat)
        return index == past->index;
    struct bundle_view asked = bundle_reopen(body_span(past->body), &past->bundle);
    return bundle->body.nonce == asked.body.nonce && key_eq(&bundle->body.actor, &asked.body.actor);
}

/* The bundle that is meant, and its codes: they stand after those of the bundles before it. Only
 * that one is looked at as a whole: who asks for a small one must not cost us a large block. */
static bool find(struct past_outcome *past, const struct store_committed *row,
                 struct bundle_view *ret_bundle, struct span *ret_codes)
{
    struct outcomes_view outcomes;
    struct bundle_view view;
    struct span bytes;
    size_t cursor = 0;
    size_t before = 0;

    if (!outcomes_parse(row->outcomes, &outcomes))
        return false;
    for (uint64_t i = 0; blobs_next(&row->block.bundles, &cursor, &bytes); i++) {
        if (bundle_skim(bytes, &past->clients->roster->genesis->chain, &view) != BUNDLE_OK)
            return false;
        if (is_meant(past, i, &view)) {
            if (bundle_parse(bytes, &past->clients->roster->genesis->chain, &view) != BUNDLE_OK ||
                before + view.events.n > outcomes.codes.size)
                return false;
            past->index = i;
            *ret_codes = span_of(outcomes.codes.data + before, view.events.n);
            *ret_bundle = view;
            return true;
        }
        before += view.events.n;
    }
    return false;
}

static void note_use(struct past_outcome *past, const struct bundle_view *bundle)
{
    past->expiry_height = bundle->body.expiry_height;
    past->first_use = authority_used_at(replica_authority(past->clients->replica),
                                        &bundle->body.actor, bundle->body.nonce);
}

static void refuse_replayed(struct past_outcome *past)
{
    metric_add(past->clients->env->metrics, METRIC_client_refused_total, LABEL_replayed, 1);
    tell(past, APM_ERR_REJECTED,
         refusal_of_bundle(OUTCOME_REPLAYED, "the nonce was used for other events").text);
}

/* Blocks that were refilled during the search may not have been searched. */
static uint64_t searched_floor(const struct past_outcome *past)
{
    const uint64_t floor = store_floor(past->clients->store)->height;

    return floor > past->floor ? floor : past->floor;
}

/* Could the bundle, or the first one with its nonce, stand at or below the floor? */
static bool may_be_pruned(const struct past_outcome *past)
{
    const struct clients *clients = past->clients;
    const uint64_t floor = searched_floor(past);
    const uint64_t reach = clients->roster->genesis->parameters.bundle_expiry_heights_max;

    if (past->first_use != 0)
        return past->first_use <= floor;
    return floor > 0 && past->expiry_height <= floor + reach;
}

/* The age rests on no wall clock, because clients sign a request again on the strength of it. */
static void refuse_pruned(struct past_outcome *past)
{
    const struct clients *clients = past->clients;
    const uint64_t floor = searched_floor(past);
    const uint64_t known_ms = clock_mono_ms() - store_floor_since_ms(clients->store);
    const uint64_t buried_ms = (clients->driver->view.committed.height - floor) / BLOCKS_PER_MS_MAX;

    tell(past, APM_ERR_NOT_CURRENT,
         refusal_of_pruned(floor, known_ms > buried_ms ? known_ms : buried_ms).text);
}

/* The stored blocks have neither the bundle nor its request. */
static void refuse_unknown(struct past_outcome *past)
{
    struct bundle_view asked = {0};

    if (may_be_pruned(past)) {
        refuse_pruned(past);
        return;
    }
    if (past->body != nullptr)
        asked = bundle_reopen(body_span(past->body), &past->bundle);
    if (past->body == nullptr || !clients_has_expired(past->clients, &asked)) {
        refuse_replayed(past);
        return;
    }
    metric_add(past->clients->env->metrics, METRIC_client_refused_total, LABEL_expired, 1);
    tell(past, APM_ERR_REJECTED, refusal_of_bundle(OUTCOME_EXPIRED, nullptr).text);
}

static void note_namespace(struct past_outcome *past, struct span space)
{
    const struct ledger_head *head = ledger_find(replica_ledger(past->clients->replica), space);

    if (head == nullptr)
        return;
    past->names = mem_new(1, sizeof(*past->names));
    past->names->heads[past->names->n++] = *head;
}

/* Sends nothing if the block has to be read again, once the number of its first record is known. */
static void tell_outcome(struct past_outcome *past, const struct store_committed *row,
                         const struct wire_outcome *outcome, const struct bundle_view *bundle)
{
    const struct past_bundle place = {&past->clients->roster->genesis->chain, row, past->index,
                                      past->first_seq};
    UNCLEARED uint64_t revisions[BUNDLE_EVENTS_MAX];

    if (outcome_needs_revisions(bundle, outcome->codes)) {
        if (past->names == nullptr)
            note_namespace(past, bundle->body.space);
        if (!past->has_first_seq || !past_revisions_of(past->clients->replica, &place, revisions))
            return;
    }
    tell(past, APM_OK, "");
    clients_send_earlier_outcome(past->clients, &past->client, outcome, bundle, revisions);
}

/* As for a bundle that was just committed: accepted, and then its outcome. */
static void on_row(void *context, const struct store_committed *row)
{
    struct past_outcome *past = context;
    struct bundle_view bundle;
    struct span codes;

    if (!find(past, row, &bundle, &codes))
        return;
    if (past->is_repeat) {
        struct bundle_view asked = bundle_reopen(body_span(past->body), &past->bundle);
        if (!has_same_events(&asked, &bundle)) {
            refuse_replayed(past);
            return;
        }
    }
    const struct wire_outcome outcome = {
        .bundle = bundle.id,
        .height = past->height,
        .index = past->index,
        .block = row->block.id,
        .codes = codes,
    };
    /* If it was ordered twice, only the second time may be left. */
    if (clients_is_repeat(&outcome)) {
        note_use(past, &bundle);
        if (may_be_pruned(past)) {
            refuse_pruned(past);
            return;
        }
    }
    tell_outcome(past, row, &outcome, &bundle);
}

static void end_reading(struct past_outcome *past, enum apm_err err)
{
    /* The first bundle's row may still be on the way to the store. */
    bool is_corrupt = err == APM_OK && !past->is_repeat;

    if (err == APM_ERR_PRUNED)
        refuse_pruned(past);
    else if (!past->is_told)
        tell(past, is_corrupt ? APM_ERR_CORRUPT : APM_ERR_BUSY,
             past->is_repeat ? "another bundle used its nonce, and cannot be read now"
                             : "committed, but its outcome cannot be read now");
    finish(past);
}

static enum apm_err read_block(struct past_outcome *past);

static void on_heads(void *context, enum apm_err err, const struct ledger_view_heads *heads)
{
    struct past_outcome *past = context;

    if (err == APM_OK) {
        past->has_first_seq = true;
        past->first_seq = heads->n > 0 ? heads->at[0].n_records : 0;
        err = read_block(past);
    }
    if (err != APM_OK)
        end_reading(past, err);
}

static void on_rows_done(void *context, enum apm_err err)
{
    struct past_outcome *past = context;
    const struct store_heads_reader reader = {past, past->names, on_heads};

    if (err == APM_OK && past->names != nullptr && !past->has_first_seq) {
        err = store_read_heads(past->clients->store, past->height - 1, &reader);
        if (err == APM_OK)
            return;
    }
    end_reading(past, err);
}

static enum apm_err read_block(struct past_outcome *past)
{
    struct store_range range = {.from_height = past->height, .max_blocks = 1, .max_bytes = 1};
    struct store_reader reader = {.context = past, .row = on_row, .done = on_rows_done};

    return store_read_range(past->clients->store, &range, &reader);
}

/* Is there another bundle that used the nonce, and that is remembered? */
static bool find_first(struct past_outcome *past)
{
    if (past->body == nullptr)
        return false;
    struct bundle_view asked = bundle_reopen(body_span(past->body), &past->bundle);
    past->is_repeat = true;
    past->height = authority_used_at(replica_authority(past->clients->replica), &asked.body.actor,
                                     asked.body.nonce);
    return past->height != 0;
}

static bool is_on_its_way(const struct past_outcome *past)
{
    return mempool_seen(past->clients->mempool, &past->bundle) == MEMPOOL_COMMITTED;
}

static void on_found(void *context, enum apm_err err, uint64_t height, uint64_t index)
{
    struct past_outcome *past = context;
    /* Its row may have arrived since the store looked for it in vain. */
    bool is_recent = past->is_recent || is_on_its_way(past);
    bool is_other = err == APM_ERR_NOT_FOUND && !is_recent;

    past->height = height;
    past->index = index;
    if (is_other && !find_first(past)) {
        refuse_unknown(past);
        finish(past);
        return;
    }
    if (err == APM_OK || is_other)
        err = read_block(past);
    if (err == APM_OK)
        return;
    if (err == APM_ERR_PRUNED)
        refuse_pruned(past);
    else
        tell(past, APM_ERR_BUSY, "the database is busy");
    finish(past);
}

static void start_waiting(struct clients *clients)
{
    struct past_question *question;

    while ((question = past_line_start(&clients->past_line)) != nullptr) {
        struct past_outcome *past = OWNER_OF(question, struct past_outcome, question);
        struct store_finder finder = {.context = past, .found = on_found};
        past->is_recent = is_on_its_way(past);
        if (store_find_bundle(clients->store, &past->bundle, &finder) == APM_OK)
            continue;
        tell(past, APM_ERR_BUSY, "the database is busy");
        release(past);
    }
}

void past_outcome_answer(struct clients *clients, const struct client_ref *client,
                         const struct bundle_view *bundle, struct body *body)
{
    struct past_outcome *past = mem_new(1, sizeof(*past));
    uint64_t connection =
        client->kind == CLIENT_REMOTE ? client->route.connection : OPERATORS_CONNECTION;

    past->question = (struct past_question){connection, bundle->bytes.size};
    if (!past_line_put(&clients->past_line, &past->question)) {
        free(past);
        clients_reply(clients, client, &bundle->id, APM_ERR_BUSY,
                      "too many outcomes of committed bundles are being looked up");
        return;
    }
    *past = (struct past_outcome){.question = past->question,
                                  .clients = clients,
                                  .client = *client,
                                  .bundle = bundle->id,
                                  .floor = store_floor(clients->store)->height,
                                  .body = body != nullptr ? body_ref(body) : nullptr};
    if (bundle->bytes.size > 0 && store_floor(clients->store)->height > 0)
        note_use(past, bundle);
    start_waiting(clients);
}

void past_outcome_stop(struct clients *clients)
{
    struct past_question *question;

    while ((question = past_line_at(&clients->past_line, 0)) != nullptr)
        release(OWNER_OF(question, struct past_outcome, question));
}
