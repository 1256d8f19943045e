#include "services/anti-entropy/replication/feed_audit.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"

static void next_feed(struct feed_audit *audit)
{
    audit->at++;
    audit->head_size = 0;
    feed_edge_init(&audit->edge);
}

static bool is_whole(struct feed_audit *audit, const struct store_chunk *chunk)
{
    struct wire_feed_head head;
    uint32_t n;

    return feed_head_decode(chunk->head, &head) == FEED_OK &&
           feed_edge_take_chunk(&audit->edge, &head, chunk->records, &n) == FEED_OK;
}

static void note_damage(struct feed_audit *audit, struct feed *feed, uint64_t whole_up_to)
{
    audit->damaged = feed;
    audit->found_ms = clock_mono_ms();
    audit->n_damaged++;
    LOG_WARN("observations_damaged", F_STR("author", feed->author), F_STR("namespace", feed->space),
             F_U64("whole_up_to", whole_up_to), F_U64("size", feed->durable.size),
             F_STR("meaning", "fetched again once a peer is known to have them"));
}

static void on_reread(void *context, enum apm_err err, const struct store_chunk *chunk)
{
    struct feed_audit *audit = context;
    struct feed *feed = &audit->replicator->exchange.feeds.slots[audit->at];

    audit->is_reading = false;
    audit->due_ms = clock_mono_ms() + FEED_AUDIT_PAUSE_MS;
    if (err == APM_ERR_DB_UNREACHABLE || audit->is_stale || audit->edge.tree.n < feed->floor.tree.n)
        return;
    if (err == APM_OK && is_whole(audit, chunk)) {
        memcpy(audit->head, chunk->head.data, chunk->head.size);
        audit->head_size = chunk->head.size;
    } else {
        note_damage(audit, feed, audit->edge.tree.n);
    }
}

static void heal(struct feed_audit *audit, uint64_t now_ms)
{
    audit->due_ms = now_ms + EXCHANGE_PERIOD_MIN_MS;
    if (!exchange_may_forget(&audit->replicator->exchange, audit->damaged, audit->found_ms)) {
        replicator_take(audit->replicator, &(struct exchange_input){.kind = EXCHANGE_HURRY});
        return;
    }
    if (audit->damaged->is_damaged || audit->head_size == 0)
        exchange_forget(&audit->replicator->exchange, audit->damaged);
    else
        exchange_refetch(&audit->replicator->exchange, audit->damaged, &audit->edge,
                         span_of(audit->head, audit->head_size));
    replicator_tell_feed(audit->replicator, audit->damaged);
    if (audit->damaged == &audit->replicator->exchange.feeds.slots[audit->at])
        next_feed(audit);
    audit->damaged = nullptr;
}

static enum feed_held why_held(void *audit, const struct wire_feed_record *record)
{
    return feed_roster_held(((const struct feed_audit *)audit)->roster, record);
}

/* The slots behind it are unused, and reading them would map megabytes. */
static uint32_t end_of_slots(const struct feeds *feeds)
{
    const struct feed *end = feeds->slots;

    for (uint32_t i = 0; i < feeds->n; i++)
        end = feeds->by_id[i] >= end ? feeds->by_id[i] + 1 : end;
    return (uint32_t)(end - feeds->slots);
}

static void read_on(struct feed_audit *audit, uint64_t now_ms)
{
    const struct feeds *feeds = &audit->replicator->exchange.feeds;
    const struct store_chunk_reader reader = {audit, on_reread, why_held};
    const uint32_t end = end_of_slots(feeds);

    for (; audit->at < end; next_feed(audit)) {
        const struct feed *feed = &feeds->slots[audit->at];
        if (audit->is_stale || audit->edge.tree.n < feed->floor.tree.n) {
            audit->edge = feed->floor;
            audit->head_size = 0;
            audit->is_stale = false;
        }
        if (audit->edge.tree.n < feed->durable.size && !feed->is_frozen)
            break;
    }
    if (audit->at >= end) {
        audit->at = 0;
        audit->due_ms = now_ms + FEED_AUDIT_PERIOD_MS;
        return;
    }
    audit->due_ms = now_ms + FEED_AUDIT_PAUSE_MS;
    audit->is_reading = feed_store_read_chunk(audit->store, &feeds->slots[audit->at].id,
                                              audit->edge.tree.n + 1, &reader) == APM_OK;
}

/* These come first, because they get no new records until they are healed. */
static struct feed *damaged_at_load(const struct feeds *feeds)
{
    for (uint32_t i = 0; i < feeds->n; i++)
        if (feeds->by_id[i]->is_damaged)
            return feeds->by_id[i];
    return nullptr;
}

void feed_audit_turn(struct feed_audit *audit, uint64_t now_ms)
{
    if (audit->is_reading || now_ms < audit->due_ms || !feed_store_is_up(audit->store))
        return;
    struct feed *found = damaged_at_load(&audit->replicator->exchange.feeds);
    if (audit->damaged != nullptr)
        heal(audit, now_ms);
    else if (found != nullptr)
        note_damage(audit, found, 0);
    else
        read_on(audit, now_ms);
}

uint64_t feed_audit_deadline_ms(const struct feed_audit *audit)
{
    bool is_waiting = audit->is_reading || !feed_store_is_up(audit->store);

    return is_waiting ? CLOCK_NEVER : audit->due_ms;
}

uint64_t feed_audit_wait_ms(const struct feed_audit *audit, uint64_t now_ms)
{
    return audit->damaged != nullptr && now_ms > audit->found_ms ? now_ms - audit->found_ms : 0;
}

void feed_audit_leave(struct feed_audit *audit, const struct feed *feed)
{
    audit->is_stale = true;
    if (audit->damaged == feed)
        audit->damaged = nullptr;
}
