#include <inttypes.h>
#include <jansson.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/cert/cert.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/event/outcome.h"
#include "common/pure/ledger/records.h"
#include "common/pure/object/object_edit.h"
#include "services/consensus/replica/replica.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/wrap.h"

#define FORBIDDEN (-1)

struct history history;

static json_t *revisions;    /* by value */
static json_t *capabilities; /* their ids, by key in hex */
static struct replica_block running[HOSTS_MAX];
/* The record after a grant may end the lease that this grant has replaced. */
static bool is_end_owed;

struct past_change *history_at(enum subject subject, const char *name, uint64_t height)
{
    for (uint64_t i = history.n_changes; i-- > 0;) {
        struct past_change *change = &history.changes[i];
        if (change->height <= height && change->subject == subject &&
            strcmp(change->name, name) == 0)
            return change->text != NULL ? change : NULL;
    }
    return NULL;
}

static char *copy_text(struct span text)
{
    return mem_printf("%.*s", (int)text.size, (const char *)text.data);
}

static struct past_change *present(enum subject subject, struct span name)
{
    return history_at(subject, phrase("%.*s", (int)name.size, (const char *)name.data).text,
                      history.height);
}

static struct past_change *add_change(enum subject subject, enum apm2_item_kind kind,
                                      struct span name, const struct span *text)
{
    MUST(history.n_changes < HISTORY_MAX);
    struct past_change *change = &history.changes[history.n_changes++];

    *change = (struct past_change){.subject = subject,
                                   .kind = kind,
                                   .seq = history.n_records,
                                   .height = history.height,
                                   .executed_us = true_us,
                                   .name = copy_text(name),
                                   .text = text != NULL ? copy_text(*text) : NULL};
    trace("  record %" PRIu64 ": %s = %.30s", change->seq, change->name,
          text != NULL ? change->text : "(none)");
    return change;
}

/* ---- objects ---- */

uint64_t history_revision_of(const char *value)
{
    const json_int_t revision = json_integer_value(json_object_get(revisions, value));

    return revision > 0 ? (uint64_t)revision : 0;
}

static void settle_write(const char *value, json_int_t revision)
{
    if (revisions == NULL)
        revisions = json_object();
    const json_int_t before = json_integer_value(json_object_get(revisions, value));

    if (before > 0 && revision > 0)
        violation("at most once", "the write %.30s takes effect twice", value);
    if (before != 0 && before != revision)
        violation("true answers", "the write %.30s takes effect, but is reported as failed", value);
    (void)json_object_set_new(revisions, value, json_integer(revision));
}

void history_forbid(const char *value)
{
    settle_write(value, FORBIDDEN);
}

static void follow_edits(const struct record *record, struct span bytes)
{
    struct object_edits edits;
    bool do_all_hold = true, has_range = false;

    object_edits_reopen(bytes, &edits);
    for (const struct object_edit *edit = edits.list; edit < edits.list + edits.n; edit++) {
        const struct past_change *now = present(OF_OBJECT, edit->name);
        if (edit->action == OBJECT_EXPECT_RANGE)
            has_range = true;
        else if (edit->has_if_revision && edit->if_revision != (now != NULL ? now->seq + 1 : 0))
            do_all_hold = false;
    }
    if (record->code == OUTCOME_APPLIED ? !do_all_hold : do_all_hold && !has_range)
        violation("linearizable", "record %" PRIu64 " misjudges its conditions", history.n_records);
    for (uint32_t i = 0; i < edits.n && record->code == OUTCOME_APPLIED; i++) {
        const struct object_edit *edit = &edits.list[i];
        if (edit->action == OBJECT_DELETE && present(OF_OBJECT, edit->name) != NULL)
            (void)add_change(OF_OBJECT, APM2_ITEM_DELETED, edit->name, NULL);
        if (edit->action != OBJECT_PUT)
            continue;
        struct past_change *put = add_change(OF_OBJECT, APM2_ITEM_PUT, edit->name, &edit->value);
        put->sure_until_ms = NEVER;
        settle_write(put->text, (json_int_t)put->seq + 1);
    }
}

static void follow_removal(struct span names)
{
    char *text = copy_text(names), *rest = text;

    while (rest != NULL) {
        const char *name = strsep(&rest, " ");
        if (present(OF_OBJECT, log_text(name)) == NULL)
            violation("linearizable", "%s is deleted, but does not exist", name);
        (void)add_change(OF_OBJECT, APM2_ITEM_DELETED, log_text(name), NULL);
    }
    free(text);
}

/* ---- capabilities: a tenant has one, and its delegates take no leases ---- */

static const char *capability_of(const struct key *key)
{
    return json_string_value(json_object_get(capabilities, hex_of(key, sizeof(*key)).text));
}

static void give_capability(const struct key *key, struct span id)
{
    if (capabilities == NULL)
        capabilities = json_object();
    MUST(capability_of(key) == NULL);
    (void)json_object_set_new(capabilities, hex_of(key, sizeof(*key)).text,
                              json_stringn((const char *)id.data, id.size));
}

static void follow_rotation(const struct record *record, const struct payload_KeyRotated *rotated)
{
    const char *id = capability_of(&record->bundle->body.actor);

    if (id != NULL)
        give_capability(&rotated->new_key, log_text(id));
}

/* The leases end with this record. Their own records may follow in later blocks. */
static void follow_revocation(const struct payload_CapabilityRevoked *revoked)
{
    for (uint64_t i = 0; i < history.n_changes && revoked->release_leases != 0; i++) {
        struct past_change *grant = &history.changes[i];
        if (grant->capability == NULL || grant->revoked_height != 0 ||
            !span_eq(log_text(grant->capability), revoked->capability_id))
            continue;
        grant->revoked_height = history.height;
        trace("  record %" PRIu64 ": %s is revoked", history.n_records, grant->name);
    }
}

/* ---- leases ---- */

static void follow_grant(const struct record *record, const struct payload_LeaseIssued *issued,
                         uint64_t time_ms)
{
    is_end_owed = present(OF_LEASE, issued->resource) != NULL;
    struct past_change *grant =
        add_change(OF_LEASE, APM2_ITEM_GRANTED, issued->resource, &issued->holder);

    if (record->bundle != NULL) {
        grant->grant = lease_id(&record->bundle->id, record->position);
        grant->capability = capability_of(&record->bundle->body.actor);
    }
    if (record->bundle != NULL && hash_is_zero(&issued->session))
        grant->sure_until_ms = time_ms + issued->ttl_ms;
    for (const struct past_change *old = history.changes; old < grant; old++)
        if (old->promised_until_us > true_us && strcmp(old->name, grant->name) == 0)
            violation("one holder", "%s gets %s while %s still has %" PRIu64 " ms left",
                      grant->text, grant->name, old->text, (old->promised_until_us - true_us) / MS);
}

/* Without grace, a block ends a lease well within this time after its TTL. */
#define HAND_OVER_MS 3000u

static void follow_grace(const struct payload_LeaseRenewedWithGrace *renewed, uint64_t time_ms)
{
    struct past_change *held = present(OF_LEASE, renewed->resource);

    if (held == NULL || !hash_eq(&held->grant, &renewed->lease_id))
        violation("one holder", "record %" PRIu64 " renews a lease that has ended",
                  history.n_records);
    if (time_ms > held->sure_until_ms + HAND_OVER_MS)
        trace_count("checked", "renewals during grace");
    held->sure_until_ms = time_ms + renewed->ttl_ms;
    held->renewed_height = history.height;
}

static void follow_expiry(const struct payload_LeaseExpired *expired)
{
    const struct past_change *held = present(OF_LEASE, expired->resource);
    struct past_change *end = add_change(OF_LEASE, APM2_ITEM_EXPIRED, expired->resource, NULL);

    if (held != NULL && held->promised_until_us > true_us)
        violation("one holder", "%s expires while %s still has %" PRIu64 " ms left", held->name,
                  held->text, (held->promised_until_us - true_us) / MS);

    if (!is_end_owed || strcmp(end[-1].name, end->name) != 0 ||
        hash_eq(&end[-1].grant, &expired->lease_id))
        return;
    const struct past_change grant = end[-1];
    end[-1] = *end;
    *end = grant;
    is_end_owed = false;
}

static void expect_one_holder(void)
{
    if (is_end_owed)
        violation("one holder", "block %" PRIu64 " grants a lease that is held", history.height);
}

/* ---- blocks ---- */

static void follow_record(const struct record *record, uint64_t time_ms)
{
    struct wire_event event;
    union event_payload payload;

    MUST(wire_decode_as(WIRE_event, record->event, &event) == WIRE_OK &&
         history.n_records < HISTORY_MAX);
    const enum event_type type = event_type_of(event.type);
    trace_count("outcome", outcome_name(record->code));
    history.n_applied[type] += record->code == OUTCOME_APPLIED;
    if (!span_eq(record->space, log_text(NAMESPACE_KERNEL)))
        return;
    if (type != EVENT_LeaseExpired)
        expect_one_holder();
    if (type != EVENT_NONE && event_info(type)->fields != NULL &&
        (record->code == OUTCOME_APPLIED || record->code == OUTCOME_REVISION_MISMATCH)) {
        MUST(event_payload_decode(type, event.payload, &payload).verdict == PAYLOAD_OK);
        if (type == EVENT_ObjectsChanged)
            follow_edits(record, payload.ObjectsChanged.changes);
        else if (type == EVENT_ObjectsTransacted)
            follow_edits(record, payload.ObjectsTransacted.changes);
        else if (type == EVENT_ObjectsRemoved)
            follow_removal(payload.ObjectsRemoved.names);
        else if (type == EVENT_ObjectExpired)
            (void)add_change(OF_OBJECT, APM2_ITEM_EXPIRED, payload.ObjectExpired.name, NULL);
        else if (type == EVENT_LeaseIssued)
            follow_grant(record, &payload.LeaseIssued, time_ms);
        else if (type == EVENT_LeaseRenewedWithGrace)
            follow_grace(&payload.LeaseRenewedWithGrace, time_ms);
        else if (type == EVENT_LeaseReleased)
            (void)add_change(OF_LEASE, APM2_ITEM_RELEASED, payload.LeaseReleased.resource, NULL);
        else if (type == EVENT_LeaseExpired)
            follow_expiry(&payload.LeaseExpired);
        else if (type == EVENT_CapabilityGranted)
            give_capability(&payload.CapabilityGranted.subject,
                            payload.CapabilityGranted.capability_id);
        else if (type == EVENT_KeyRotated)
            follow_rotation(record, &payload.KeyRotated);
        else if (type == EVENT_CapabilityRevoked)
            follow_revocation(&payload.CapabilityRevoked);
    }
    history.records[history.n_records++] =
        (struct past_record){history.height, type, record->code,
                             record->bundle != NULL ? record->bundle->id : (struct hash){{0}}};
}

static void note_block(const struct replica *replica, const struct replica_block *block,
                       const struct executed *executed)
{
    const struct wire_header *header = replica_header(replica);
    const struct ledger_block content = {header->height, block->bundles, block->n_bundles};
    const struct hash id = header_id(header);
    struct records records;
    struct record record;

    MUST(header->height <= history.height + 1 && header->height < HISTORY_MAX);
    struct past_block *past = &history.blocks[header->height];
    if (header->height > history.height) {
        trace("block %" PRIu64 " has %u bundles", ++history.height, block->n_bundles);
        MUST(records_begin(&records, replica_ledger(replica), &content, executed->outcomes) ==
             RECORDS_OK);
        while (records_next(&records, &record))
            follow_record(&record, header->time_ms);
        expect_one_holder();
        *past = (struct past_block){id, executed->state_root, history.n_records, header->time_ms};
        history.lead_ms = most(true_wall_ms() + history.lead_ms, header->time_ms) - true_wall_ms();
    }
    if (!hash_eq(&past->id, &id))
        violation("nothing lost", "another block takes the place of block %" PRIu64,
                  header->height);
    if (!hash_eq(&past->root, &executed->state_root))
        violation("same results", "block %" PRIu64 " gives another state", header->height);
    if (true_us < this_host()->executes_slowly_until_us)
        job_sleep(draw(0, 400) * MS);
    else if (this_host()->block_us > 0)
        job_sleep(draw(0, this_host()->block_us));
}

WRAP(void, replica_begin, struct replica *replica, const struct replica_block *block)
{
    running[this_host()->index] = *block;
    real_replica_begin(replica, block);
}

WRAP(const struct applied *, replica_go_on, struct replica *replica, uint32_t n_events)
{
    const struct applied *applied = real_replica_go_on(replica, n_events);

    if (applied != NULL)
        note_block(replica, &running[this_host()->index], applied->executed);
    return applied;
}

WRAP(const struct applied *, replica_apply, struct replica *replica,
     const struct replica_block *block)
{
    const struct applied *applied = real_replica_apply(replica, block);

    note_block(replica, block, applied->executed);
    return applied;
}
