#include "services/consensus/authority/block/layout.h"

#include "common/pure/base/must.h"
#include "common/pure/event/login.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/history/heir_changes.h"
#include "services/consensus/authority/history/indirect_end.h"
#include "services/consensus/authority/governance/limit.h"
#include "services/consensus/authority/governance/observations.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/type/type.h"
#include "services/consensus/authority/object/typed.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/history/undo_store.h"
#include "services/consensus/authority/state/validator_set.h"
#include "services/consensus/authority/object/object_party.h"

constexpr unsigned LEASE_LINE_BYTES = 512;
constexpr unsigned CAPABILITY_LINE_BYTES = 1536;
constexpr unsigned OBJECT_LINE_BYTES = 2048;

static_assert(EVENT_RESOURCE_MAX + EVENT_HOLDER_MAX <= LEASE_LINE_BYTES &&
                  ID_BYTES_MAX + RIGHTS_BYTES_MAX + EVENT_RESOURCE_MAX + LOGIN_NAME_BYTES <=
                      CAPABILITY_LINE_BYTES,
              "an entry's names fit into a line");
static_assert(LEASES_HIGHEST <= UINT32_MAX / LEASE_LINE_BYTES &&
                  CAPABILITIES_HIGHEST <= UINT32_MAX / CAPABILITY_LINE_BYTES,
              "an offset has 32 bits");
static_assert(OBJECT_NAME_MAX + EVENT_RESOURCE_MAX <= OBJECT_LINE_BYTES &&
                  OBJECTS_HIGHEST - 1 <= UINT32_MAX / OBJECT_LINE_BYTES,
              "and so for objects");

static void lay_out_nonces(struct authority *authority, struct arena *arena)
{
    struct nonces *nonces = &authority->nonces;
    uint32_t heights_max = authority->limits.expiry_heights_max;
    uint32_t capacity = nonces_capacity(heights_max);

    *nonces = (struct nonces){.heights_max = heights_max};
    nonces->uses = arena_take(arena, capacity, sizeof(*nonces->uses));
    nonces->heights = arena_take(arena, heights_max + 1u, sizeof(*nonces->heights));
    const struct slot_index_config config = {
        .seed = authority->seed,
        .slots_max = capacity,
        .links = arena_take(arena, slot_index_links(capacity), sizeof(uint32_t)),
        .keys = nonces->uses,
        .stride = sizeof(*nonces->uses),
        .key_size = NONCE_PAIR_BYTES,
    };
    slot_index_init(&nonces->index, &config);
}

void layout_fixed(struct authority *authority, struct arena *arena)
{
    lay_out_nonces(authority, arena);
    authority->validators = arena_take(arena, 1, sizeof(*authority->validators));
    authority->recovered = arena_take(arena, 1, sizeof(*authority->recovered));
    authority->anchor = arena_take(arena, 1, sizeof(*authority->anchor));
    authority->tokens = arena_take(arena, 1, sizeof(*authority->tokens));
    authority->types = arena_take(arena, 1, sizeof(*authority->types));
    authority->undo = arena_take(arena, 1, sizeof(*authority->undo));
    authority->heir_changes = arena_take(arena, 1, sizeof(*authority->heir_changes));
    authority->objects.undo = arena_take(arena, 1, sizeof(*authority->objects.undo));
    authority->objects.scratch = arena_take(arena, OBJECT_VALUE_MAX, 1);
}

/* The table whose arrays are being placed. */
struct site {
    struct table *table;
    struct arena *arena;
    struct slot_seed seed;
};

static void note_column(struct table *table, void *bytes, size_t slot_size)
{
    MUST(table->n_columns < TABLE_COLUMNS_OF_SLOTS_MAX);
    table->columns[table->n_columns++] = (struct table_column){bytes, slot_size};
}

/* An array with `slot_size` bytes for each slot. */
static void *column(const struct site *site, size_t slot_size)
{
    void *bytes = arena_take(site->arena, site->table->n_reserved, slot_size);

    note_column(site->table, bytes, slot_size);
    return bytes;
}

/* By the hash at the start of each element of `keys`. */
static void lay_out_index(const struct site *site, struct slot_index *index, const void *keys,
                          size_t stride)
{
    uint32_t n = site->table->n_reserved;
    uint32_t *links = arena_take(site->arena, slot_index_links(n), sizeof(*links));

    note_column(site->table, links, SLOT_INDEX_BUCKETS_PER_SLOT * sizeof(*links));
    note_column(site->table, links != nullptr ? links + slot_index_buckets(n) : nullptr,
                SLOT_INDEX_LINKS_PER_SLOT * sizeof(*links));
    slot_index_init(index, &(struct slot_index_config){site->seed, n, links, keys, stride,
                                                       sizeof(struct hash)});
}

static struct site begin_table(const struct authority *authority, struct table *table,
                               struct arena *arena, uint32_t n_reserved)
{
    const struct site site = {table, arena, authority->seed};

    *table = (struct table){.free_list = SLOT_NONE, .n_reserved = n_reserved, .host = arena->host};
    table->keys = column(&site, sizeof(*table->keys));
    table->next_free = column(&site, sizeof(*table->next_free));
    lay_out_index(&site, &table->index, table->keys, sizeof(*table->keys));
    return site;
}

/* Even an empty index is read. */
static void end_table(const struct site *site)
{
    if (site->arena->base != nullptr)
        MUST(table_reach(site->table, 1));
}

static void lay_out_expiry(const struct site *site, struct expiry *expiry)
{
    *expiry = (struct expiry){.keys = site->table->keys};
    expiry->heap = column(site, sizeof(*expiry->heap));
    expiry->places = column(site, sizeof(*expiry->places));
}

static void lay_out_names(const struct site *site, struct names *names, uint32_t line_size)
{
    *names = (struct names){.line_size = line_size};
    names->bytes = column(site, line_size);
    names->used = column(site, sizeof(*names->used));
    names->links = column(site, sizeof(*names->links));
    names_init(names);
}

static void lay_out_leases(struct authority *authority, struct arena *arena)
{
    const struct site site =
        begin_table(authority, &authority->lease_table, arena, authority->limits.leases_reserved);

    authority->leases = column(&site, sizeof(*authority->leases));
    lay_out_expiry(&site, &authority->lease_expiry);
    lay_out_index(&site, &authority->lease_ids, authority->leases, sizeof(*authority->leases));
    lay_out_names(&site, &authority->lease_names, LEASE_LINE_BYTES);
    authority->objects.of_lease = column(&site, sizeof(*authority->objects.of_lease));
    end_table(&site);
}

static void lay_out_past_sessions(struct authority *authority, struct arena *arena)
{
    const struct site site = begin_table(authority, &authority->past_session_table, arena,
                                         authority->limits.leases_reserved);

    site.table->capacity = site.table->n_reserved;
    authority->past_sessions = column(&site, sizeof(*authority->past_sessions));
    end_table(&site);
}

static void lay_out_queues(struct authority *authority, struct arena *arena)
{
    struct queues *queues = &authority->queues;
    uint32_t n = limit_places(authority->limits.leases_reserved);
    struct site site = begin_table(authority, &queues->place_table, arena, n);

    queues->first_orphan = queues->first_due = queues->first_called = SLOT_NONE;
    lay_out_expiry(&site, &queues->place_expiry);
    queues->places = column(&site, sizeof(*queues->places));
    queues->in_queue = column(&site, sizeof(*queues->in_queue));
    queues->in_session = column(&site, sizeof(*queues->in_session));
    queues->changed = column(&site, sizeof(*queues->changed));
    queues->is_changed = column(&site, sizeof(*queues->is_changed));
    end_table(&site);

    site = begin_table(authority, &queues->table, arena, n);
    queues->all = column(&site, sizeof(*queues->all));
    queues->in_due = column(&site, sizeof(*queues->in_due));
    queues->in_called = column(&site, sizeof(*queues->in_called));
    end_table(&site);
}

static void lay_out_capabilities(struct authority *authority, struct arena *arena)
{
    const struct authority_limits *limits = &authority->limits;
    struct site site =
        begin_table(authority, &authority->capability_table, arena, limits->capabilities_reserved);

    authority->capabilities = column(&site, sizeof(*authority->capabilities));
    authority->right_hashes = column(&site, sizeof(*authority->right_hashes));
    authority->search_hints = column(&site, sizeof(*authority->search_hints));
    lay_out_expiry(&site, &authority->capability_expiry);
    lay_out_names(&site, &authority->capability_names, CAPABILITY_LINE_BYTES);
    end_table(&site);

    site = begin_table(authority, &authority->actor_table, arena,
                       actor_slots(limits->actors_reserved, RULES_ORIGINS));
    authority->actors = column(&site, sizeof(*authority->actors));
    end_table(&site);
}

/* `site` is that of the objects. While the arena only counts, there is no struct types yet. */
static void lay_out_types(struct authority *authority, const struct site *site)
{
    struct type_pool pool = type_pool_of(&authority->limits);
    struct typed *typed = column(site, sizeof(*typed));
    struct expiry lapses;

    lay_out_expiry(site, &lapses);
    pool.entries.host = pool.definitions.host = site->arena->host;
    pool.entries.bytes = arena_take(site->arena, pool.entries.n_reserved, 1);
    pool.definitions.bytes = arena_take(site->arena, pool.definitions.n_reserved, 1);
    if (authority->types == nullptr)
        return;
    authority->types->typed = typed;
    authority->types->lapses = lapses;
    authority->types->pool = pool;
}

static void lay_out_objects(struct authority *authority, struct arena *arena)
{
    struct objects *objects = &authority->objects;
    struct table *cells = &objects->cells.table;
    struct site site =
        begin_table(authority, &objects->table, arena, authority->limits.objects_reserved);

    objects->all = column(&site, sizeof(*objects->all));
    objects->authors = column(&site, sizeof(*objects->authors));
    objects->voters = column(&site, sizeof(*objects->voters));
    objects->on_lease = column(&site, sizeof(*objects->on_lease));
    lay_out_names(&site, &objects->names, OBJECT_LINE_BYTES);
    objects->order.nodes = column(&site, sizeof(*objects->order.nodes));
    objects->order.bytes = objects->names.bytes;
    for (uint32_t space = 0; space < NAMESPACES_MAX; space++)
        objects->roots[space] = SLOT_NONE;
    lay_out_types(authority, &site);
    end_table(&site);

    *cells = (struct table){.free_list = SLOT_NONE,
                            .n_reserved = authority->limits.object_cells_reserved + UNDO_CELLS,
                            .host = arena->host};
    site.table = cells;
    cells->next_free = column(&site, sizeof(*cells->next_free));
    objects->cells.bytes = column(&site, OBJECT_CELL_BYTES);
}

void layout_tables(struct authority *authority, struct arena *arena)
{
    lay_out_leases(authority, arena);
    lay_out_past_sessions(authority, arena);
    lay_out_queues(authority, arena);
    lay_out_capabilities(authority, arena);
    lay_out_objects(authority, arena);
    limit_apply(authority);
}
