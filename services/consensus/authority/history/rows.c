#include "services/consensus/authority/history/rows.h"

#include "common/pure/base/must.h"
#include "common/pure/wire/wire_quick.h"
#include "services/consensus/authority/history/indirect_end.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/history/view.h"

#define NUMBER(field, value) [ROW_##field] = {.number = (value)}
#define BYTES(field, value) [ROW_##field] = {.bytes = (value)}

static struct span hash_or_none(const struct hash *hash)
{
    return hash_is_zero(hash) ? span_of(nullptr, 0) : hash_span(hash);
}

static struct span key_or_none(const struct key *key)
{
    return key_is_zero(key) ? span_of(nullptr, 0) : span_of(key->b, sizeof(key->b));
}

QUICK struct row lease_row(const struct lease_view *lease)
{
    return (struct row){.table = ROWS_LEASES,
                        .over_at_ms = lease->over_at_ms,
                        .values = {
                            BYTES(LEASE_RESOURCE, lease->resource),
                            BYTES(LEASE_HOLDER, lease->holder),
                            NUMBER(LEASE_STATE, ROW_HELD),
                            NUMBER(LEASE_ISSUED_MS, lease->issued_at_ms),
                            NUMBER(LEASE_RENEWED_MS, lease->renewed_at_ms),
                            NUMBER(LEASE_EXPIRES_MS, lease->expires_at_ms),
                            NUMBER(LEASE_FREE_MS, lease->free_at_ms),
                            NUMBER(LEASE_TTL_MS, lease->ttl_ms),
                            NUMBER(LEASE_RENEWALS, lease->n_renewals),
                            BYTES(LEASE_ISSUER, key_or_none(&lease->issuer)),
                            BYTES(LEASE_CAPABILITY, lease->capability),
                            BYTES(LEASE_ID, hash_or_none(&lease->id)),
                            NUMBER(LEASE_TOKEN, lease->token),
                            NUMBER(LEASE_SEQ, lease->number),
                            BYTES(LEASE_SESSION, hash_or_none(&lease->session)),
                            NUMBER(LEASE_MEMBERS, lease->n_members),
                            NUMBER(LEASE_PROVISIONAL, lease->is_provisional),
                            BYTES(LEASE_MEMBER, joint_name_span(&lease->member)),
                        }};
}

struct row row_of_lease(const struct lease_view *lease)
{
    return lease_row(lease);
}

struct row row_of_capability(const struct capability_view *capability)
{
    static const uint8_t states[] = {[CAPABILITY_LIVE] = ROW_LIVE,
                                     [CAPABILITY_ENDED_REVOKED] = ROW_REVOKED,
                                     [CAPABILITY_ENDED_EXPIRED] = ROW_EXPIRED};

    return (struct row){.table = ROWS_CAPABILITIES,
                        .values = {
                            BYTES(CAPABILITY_ID, capability->id),
                            BYTES(CAPABILITY_PARENT, capability->parent),
                            BYTES(CAPABILITY_SUBJECT, key_or_none(&capability->subject)),
                            BYTES(CAPABILITY_GRANTER, key_or_none(&capability->granter)),
                            BYTES(CAPABILITY_RIGHTS, rights_text(&capability->rights)),
                            BYTES(CAPABILITY_PREFIX, capability->resource_prefix),
                            NUMBER(CAPABILITY_EXPIRES_MS, capability->expires_at_ms),
                            NUMBER(CAPABILITY_DEPTH, capability->depth),
                            NUMBER(CAPABILITY_STATE, states[capability->state]),
                            NUMBER(CAPABILITY_N_LEASES, capability->n_leases),
                            NUMBER(CAPABILITY_LEASES_LIMIT, capability->leases_max),
                            NUMBER(CAPABILITY_N_ACTORS, capability->n_actors),
                            NUMBER(CAPABILITY_ACTORS_LIMIT, capability->actors_max),
                            BYTES(CAPABILITY_MEMBER, joint_name_span(&capability->member)),
                            NUMBER(CAPABILITY_LEASE_TTL_LIMIT, capability->lease_ttl_max_ms),
                        }};
}

struct row row_of_actor(const struct actor_view *actor)
{
    static const uint8_t tiers[] = {
        [ACTOR_TIER_NONE] = ROW_NO_TIER, [ACTOR_TIER_2] = ROW_TIER_2, [ACTOR_TIER_3] = ROW_TIER_3};

    return (struct row){.table = ROWS_ACTORS,
                        .values = {
                            BYTES(ACTOR_KEY, key_or_none(&actor->key)),
                            NUMBER(ACTOR_STATE, actor->is_rotated),
                            NUMBER(ACTOR_TIER, tiers[actor->tier]),
                            NUMBER(ACTOR_N_CAPABILITIES, actor->n_capabilities),
                            BYTES(ACTOR_SUCCESSOR, key_or_none(&actor->successor)),
                            NUMBER(ACTOR_ROTATED_MS, actor->rotated_at_ms),
                        }};
}

const struct table *rows_table(const struct authority *authority, enum row_table table)
{
    if (table == ROWS_LEASES)
        return &authority->lease_table;
    return table == ROWS_CAPABILITIES ? &authority->capability_table : &authority->actor_table;
}

uint32_t rows_space(const struct authority *authority, enum row_table table, uint32_t slot)
{
    if (table == ROWS_LEASES)
        return authority->leases[slot].space;
    return table == ROWS_CAPABILITIES ? authority->capabilities[slot].space : KERNEL_SPACE;
}

struct row rows_at(const struct authority *authority, enum row_table table, uint32_t slot,
                   union row_view *room)
{
    if (table == ROWS_LEASES) {
        room->lease = view_lease(authority, slot);
        return row_of_lease(&room->lease);
    }
    if (table == ROWS_CAPABILITIES) {
        room->capability = view_capability(authority, slot);
        return row_of_capability(&room->capability);
    }
    room->actor = view_actor(authority, slot);
    return row_of_actor(&room->actor);
}

/* Of a capability or an actor. */
static struct indirect_end end_of(const struct authority *authority, enum row_table table,
                                  uint32_t slot)
{
    bool has_ended = table == ROWS_CAPABILITIES && authority->capabilities[slot].has_ended;

    return (struct indirect_end){.height = has_ended ? authority->capabilities[slot].heights.ended
                                                     : NOT_ENDED};
}

/* The row is a lease as it was before its indirect end, or a capability as it is after its end. */
static void judge_height(const struct authority *authority, struct past_row *past,
                         struct indirect_end end, uint64_t height)
{
    struct row *row = &past->row;

    past->is_unknown = end.unknown.from <= height && height < end.unknown.to;
    if (row->table == ROWS_CAPABILITIES && height < end.height)
        row->values[ROW_CAPABILITY_STATE].number = ROW_LIVE;
    if (row->table == ROWS_LEASES && height >= end.height) {
        row->values[ROW_LEASE_EXPIRES_MS].number = 0;
        row->values[ROW_LEASE_FREE_MS].number = row->over_at_ms = lease_free_after(authority, 0);
    }
}

struct past_row rows_at_height(const struct authority *authority, enum row_table table,
                               uint32_t slot, uint64_t height, union row_view *room)
{
    struct past_row past;

    if (table == ROWS_LEASES) {
        room->lease = view_lease(authority, slot);
        const struct indirect_end end = indirect_end_of_lease(authority, slot, &room->lease);
        past.row = row_of_lease(&room->lease);
        judge_height(authority, &past, end, height);
    } else {
        past.row = rows_at(authority, table, slot, room);
        judge_height(authority, &past, end_of(authority, table, slot), height);
    }
    return past;
}

/* ---- rows in the undo log ---- */

QUICK void write_value(struct writer *writer, enum row_kind kind, struct row_value value)
{
    if (kind == ROW_TEXT || kind == ROW_HEX)
        quick_write_bin(writer, value.bytes);
    else if (kind != ROW_NOTE)
        quick_write_u64(writer, value.number);
    else if (value.bytes.size > 0)
        quick_write_str(writer, value.bytes);
}

#define WRITE_FIELD(constant, name, kind, role, presence, choices)                                 \
    write_value(&writer, ROW_##kind, row.values[ROW_##constant]);

/* Four numbers follow the fields. All are usually 0, which takes one byte: NOT_ENDED wraps around.
 */
QUICK size_t finish_row(struct writer *writer, struct indirect_end end, uint64_t grace_ms)
{
    quick_write_u64(writer, end.height + 1);
    quick_write_u64(writer, end.unknown.from);
    quick_write_u64(writer, end.unknown.to);
    quick_write_u64(writer, grace_ms);
    return writer->overflow ? 0 : writer->size;
}

/* Every lease that ends is written, so its fields are spelled out and no row is built in memory. */
static size_t write_lease(const struct authority *authority, uint32_t slot, uint8_t *out)
{
    struct lease_view lease = view_lease(authority, slot);
    const struct indirect_end end = indirect_end_of_lease(authority, slot, &lease);
    const struct row row = lease_row(&lease);
    struct writer writer = {out, ROWS_BYTES_MAX, 0, false};

    LEASE_FIELDS(WRITE_FIELD)
    return finish_row(&writer, end, lease.over_at_ms - lease.free_at_ms);
}

static size_t write_any(struct row row, struct indirect_end end, uint8_t *out)
{
    struct writer writer = writer_of(out, ROWS_BYTES_MAX);

    row_write(&row, &writer, &writer);
    return finish_row(&writer, end, 0);
}

size_t rows_write(const struct authority *authority, enum row_table table, uint32_t slot,
                  uint8_t out[ROWS_BYTES_MAX])
{
    UNCLEARED union row_view room;

    if (table == ROWS_LEASES)
        return write_lease(authority, slot, out);
    return write_any(rows_at(authority, table, slot, &room), end_of(authority, table, slot), out);
}

struct past_row rows_read(const struct authority *authority, enum row_table table,
                          struct span bytes, uint64_t height)
{
    struct reader reader = reader_of(bytes);
    struct indirect_end end;
    struct past_row past;

    MUST(row_read(table, &reader, &reader, &past.row));
    end.height = reader_u64(&reader) - 1;
    end.unknown.from = reader_u64(&reader);
    end.unknown.to = reader_u64(&reader);
    if (table == ROWS_LEASES)
        past.row.over_at_ms = past.row.values[ROW_LEASE_FREE_MS].number + reader_u64(&reader);
    judge_height(authority, &past, end, height);
    return past;
}
