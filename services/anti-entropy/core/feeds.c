#include "services/anti-entropy/core/feeds.h"

#include "common/pure/base/must.h"

/* In PostgreSQL, for each record and each head, beside their bytes. */
constexpr unsigned ROW_ROOM_BYTES = 512;

/* The place of the id, or where it would be inserted. */
static uint32_t place_of(const struct feeds *feeds, const struct hash *id)
{
    uint32_t low = 0;
    uint32_t high = feeds->n;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (feed_id_cmp(&feeds->by_id[middle]->id, id) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct feed *feeds_find(const struct feeds *feeds, const struct hash *id)
{
    uint32_t at = place_of(feeds, id);
    bool is_there = at < feeds->n && hash_eq(&feeds->by_id[at]->id, id);

    return is_there ? feeds->by_id[at] : nullptr;
}

uint32_t feeds_of(const struct feeds *feeds, struct span author)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < feeds->n; i++)
        n += span_is_text(author, feeds->by_id[i]->author);
    return n;
}

bool feeds_have_room(const struct feeds *feeds, struct span author)
{
    return feeds_of(feeds, author) < FEEDS_PER_AUTHOR_MAX && feeds->n < FEEDS_MAX;
}

static bool is_sibling(const struct feed *feed, const struct feed_name *name)
{
    return span_is_text(name->author, feed->author) && span_is_text(name->space, feed->space);
}

uint64_t feeds_next_incarnation(const struct feeds *feeds, const struct feed_name *name)
{
    uint64_t next = name->incarnation;

    for (uint32_t i = 0; i < feeds->n; i++)
        if (is_sibling(feeds->by_id[i], name) && feeds->by_id[i]->incarnation >= next)
            next = feeds->by_id[i]->incarnation + 1;
    return next;
}

static void copy_text(char out[ID_BYTES_MAX + 1], struct span text)
{
    MUST(text.size <= ID_BYTES_MAX);
    memcpy(out, text.data, text.size);
    out[text.size] = '\0';
}

struct feed *feeds_add(struct feeds *feeds, const struct feed_name *name)
{
    struct hash id = feed_id(name);

    return feeds_have_room(feeds, name->author) ? feeds_insert(feeds, name)
                                                : feeds_find(feeds, &id);
}

struct feed *feeds_insert(struct feeds *feeds, const struct feed_name *name)
{
    struct hash id = feed_id(name);
    struct feed *feed = feeds_find(feeds, &id);

    if (feed != nullptr || feeds->n == FEEDS_MAX)
        return feed;
    feed = feeds->slots;
    while (feed->author[0] != 0)
        feed++;
    feed->id = id;
    copy_text(feed->space, name->space);
    copy_text(feed->author, name->author);
    feed->incarnation = name->incarnation;
    feed->durable.feed = id;
    feed_edge_init(&feed->edge);
    uint32_t at = place_of(feeds, &id);
    memmove(feeds->by_id + at + 1, feeds->by_id + at, (feeds->n - at) * sizeof(feeds->by_id[0]));
    feeds->by_id[at] = feed;
    feeds->n++;
    feeds->are_positions_stale = true;
    return feed;
}

struct feed *feeds_own(const struct feeds *feeds, struct span space)
{
    for (uint32_t i = 0; i < feeds->n; i++)
        if (feeds->by_id[i]->is_own && span_is_text(space, feeds->by_id[i]->space))
            return feeds->by_id[i];
    return nullptr;
}

/* Only the newest of its namespace is continued, and only if it is sound. */
static void choose_own(struct feeds *feeds, struct feed *feed)
{
    const struct feed_name name = feed_name_of(feed);
    struct feed *older = feeds_own(feeds, name.space);

    if (feeds_next_incarnation(feeds, &name) != feed->incarnation + 1)
        return;
    if (older != nullptr)
        older->is_own = false;
    feed->is_own = !feed->is_damaged && feed->durable.fork_at == 0 && feed->closed_at == 0;
}

struct feed *feeds_load(struct feeds *feeds, const struct stored_feed *stored, struct span self)
{
    struct feed *feed = feeds_insert(feeds, &stored->name);
    struct wire_feed_head head;

    if (feed == nullptr)
        return nullptr;
    bool has_head = feed_head_decode(stored->head, &head) == FEED_OK;
    feed->edge = stored->edge;
    feed_settle(feeds, feed, &stored->edge, stored->head);
    feed->durable.fork_at = stored->fork_at;
    feed->bytes = stored->bytes;
    feed->floor = stored->floor;
    feed->closed_at = stored->is_closed ? stored->edge.tree.n + 1 : 0;
    feed->loaded_size = stored->edge.tree.n;
    feed->is_damaged = !has_head || feed_edge_reaches(&stored->edge, &head) != FEED_OK;
    if (has_head)
        feed->durable.root = head.root; /* what peers are told, and compare with */
    if (span_eq(stored->name.author, self))
        choose_own(feeds, feed);
    return feed;
}

uint64_t feeds_share_used(const struct feeds *feeds, struct span author, enum feed_share share)
{
    uint64_t bytes = share == SHARE_TELEMETRY ? feeds_load_of(feeds, author).retired_bytes : 0;

    for (uint32_t i = 0; i < feeds->n; i++) {
        const struct feed *feed = feeds->by_id[i];
        struct feed_name name = feed_name_of(feed);
        if (span_eq(name.author, author) && feed_share_of(name.space) == share)
            bytes += feed->bytes;
    }
    return bytes;
}

uint64_t feed_room(uint64_t n_bytes, uint32_t n_records)
{
    return n_bytes + (n_records + 1ull) * ROW_ROOM_BYTES;
}

struct feed_name feed_name_of(const struct feed *feed)
{
    return (struct feed_name){span_of(feed->space, strlen(feed->space)),
                              span_of(feed->author, strlen(feed->author)), feed->incarnation};
}

uint32_t feeds_collect(const struct feeds *feeds, const struct feeds_page *page,
                       struct feed_position *ret_positions)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < feeds->n; i++) {
        const struct feed *feed = feeds->by_id[i];
        if (feed->durable.size > 0 && feed_id_cmp(&feed->id, &page->after) > 0 &&
            (page->space.size == 0 || span_is_text(page->space, feed->space)))
            ret_positions[n++] = feed->durable;
    }
    return n;
}

/* Packs stale positions again: feeds with records, in the table's order. */
const struct feed_position *feeds_positions(struct feeds *feeds, uint32_t *ret_n)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < feeds->n; i++) {
        const struct feed *feed = feeds->by_id[i];
        if (feed->durable.size == 0)
            continue;
        if (feeds->are_positions_stale)
            feeds->positions[n] = feed->durable;
        n++;
    }
    feeds->are_positions_stale = false;
    *ret_n = n;
    return feeds->positions;
}

void feed_settle(struct feeds *feeds, struct feed *feed, const struct feed_edge *edge,
                 struct span head)
{
    MUST(edge->tree.n > feed->durable.size && head.size <= sizeof(feed->head));
    feed->durable.size = edge->tree.n;
    feed->durable.root = merkle_frontier_root(&edge->tree);
    feed->durable_hlc = edge->hlc_max;
    if (feed->is_own && feed->resumed_hlc == 0)
        feed->resumed_hlc = edge->hlc_max;
    if (head.data != nullptr)
        memcpy(feed->head, head.data, head.size);
    feed->head_size = head.size;
    feeds->are_positions_stale = true;
}

void feed_mark_fork(struct feeds *feeds, struct feed *feed, uint64_t size)
{
    feed->durable.fork_at = size;
    feed->is_own = false;
    feeds->are_positions_stale = true;
}

void feed_set_back(struct feeds *feeds, struct feed *feed, const struct feed_edge *edge,
                   struct span head)
{
    feed->edge = *edge;
    feed->is_own = feed->is_damaged = false;
    feed->durable = (struct feed_position){.feed = feed->id, .fork_at = feed->durable.fork_at};
    feed->durable_hlc = 0;
    feed->head_size = feed->edge_head_size = 0;
    feeds->are_positions_stale = true;
    if (edge->tree.n > 0)
        feed_settle(feeds, feed, edge, head);
}

void feed_forget(struct feeds *feeds, struct feed *feed)
{
    feed_edge_init(&feed->floor);
    feed_set_back(feeds, feed, &feed->floor, span_of(nullptr, 0));
    feed->bytes = 0;
}

struct author_load feeds_load_of(const struct feeds *feeds, struct span author)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (span_is_text(author, feeds->loads[i].author))
            return feeds->loads[i];
    return (struct author_load){.state_bytes = 0};
}

bool feeds_is_retired(const struct feeds *feeds, const struct feed_name *name)
{
    for (uint32_t i = 0; i < feeds->n; i++)
        if (feeds->by_id[i]->is_oldest && is_sibling(feeds->by_id[i], name) &&
            feeds->by_id[i]->incarnation > name->incarnation)
            return true;
    return false;
}

void feeds_remove(struct feeds *feeds, struct feed *feed)
{
    for (uint32_t i = place_of(feeds, &feed->id) + 1; i < feeds->n; i++)
        feeds->by_id[i - 1] = feeds->by_id[i];
    feeds->n--;
    feeds->are_positions_stale = true;
    memset(feed, 0, sizeof(*feed));
}
