/* Keeps all keys of each revision, and catches up with the ledger whenever it is asked. */
#include "tests/whole/etcd/keyspace.h"

#define LEASES "#etcd/"
#define COMPACTED "!!compacted"
/* Correct clocks differ by less. */
constexpr unsigned SKEW_MS = 500;

/* ---- sets of keys ---- */

struct keys keys_copy(const struct keys *keys)
{
    struct keys copy = {0, nullptr};

    for (size_t i = 0; i < keys->n_kvs; i++)
        PUSH(&copy, kvs, keys->kvs[i]);
    return copy;
}

static size_t count_before(const struct keys *keys, ProtobufCBinaryData key)
{
    size_t n = 0;

    while (n < keys->n_kvs && bytes_order(keys->kvs[n]->key, key) < 0)
        n++;
    return n;
}

Etcd__KeyValue *keys_find(const struct keys *keys, ProtobufCBinaryData key)
{
    const size_t at = count_before(keys, key);

    return at < keys->n_kvs && bytes_order(keys->kvs[at]->key, key) == 0 ? keys->kvs[at] : nullptr;
}

Etcd__Event *keys_change(struct keys *keys, Etcd__KeyValue *kv)
{
    const size_t at = count_before(keys, kv->key);
    Etcd__Event *event = NEW_MESSAGE(event);

    event->kv = kv;
    event->prev_kv = keys_find(keys, kv->key);
    if (kv->version == 0) {
        MUST(event->prev_kv != nullptr);
        event->type = ETCD__EVENT__TYPE__DELETE;
        keys->n_kvs--;
        for (size_t i = at; i < keys->n_kvs; i++)
            keys->kvs[i] = keys->kvs[i + 1];
        return event;
    }
    if (event->prev_kv == nullptr) {
        PUSH(keys, kvs, kv);
        for (size_t i = keys->n_kvs - 1; i > at; i--)
            keys->kvs[i] = keys->kvs[i - 1];
    }
    keys->kvs[at] = kv;
    return event;
}

bool key_is_in(ProtobufCBinaryData key, ProtobufCBinaryData from, ProtobufCBinaryData end)
{
    const bool is_endless = end.len == 1 && end.data[0] == 0;

    if (end.len == 0)
        return bytes_order(key, from) == 0;
    return bytes_order(key, from) >= 0 && (is_endless || bytes_order(key, end) < 0);
}

/* ---- reading the ledger ---- */

int64_t revision_after_block(uint64_t height)
{
    return (int64_t)(history.blocks[height].model->token_offset +
                     history_count_records(KERNEL, height));
}

int64_t present_revision(void)
{
    return revision_after_block(history.height);
}

uint64_t revision_time_ms(int64_t number)
{
    uint64_t height = history.height;

    MUST(number > 0 && number <= present_revision());
    while (revision_after_block(height - 1) >= number)
        height--;
    return history.blocks[height].time_ms;
}

static ProtobufCBinaryData unescape(const char *name)
{
    ProtobufCBinaryData key = {0, mem_new(1, strlen(name) + 1)};

    for (const char *at = name; *at != 0; at++) {
        const bool is_escape = *at == '!' || *at == '~';
        if (is_escape && strlen(at) < 3)
            violation("faithful writes", "the name %s stands for no key", name);
        key.data[key.len++] =
            is_escape ? (uint8_t)strtoul((char[]){at[1], at[2], 0}, nullptr, 16) : (uint8_t)*at;
        at += is_escape ? 2 : 0;
    }
    return key;
}

static Etcd__KeyValue *kv_of(const struct keyspace *space, const struct past_change *change)
{
    const struct object_fact *object = &change->is->object;
    Etcd__KeyValue *kv = NEW_MESSAGE(key_value);

    kv->key = unescape(change->name + strlen(space->prefix));
    kv->mod_revision = (int64_t)object->revision;
    if (change->is->kind != OBJECT_IS_PUT)
        return kv;
    kv->create_revision = (int64_t)object->created;
    kv->version = (int64_t)object->n_changes;
    kv->value = (ProtobufCBinaryData){object->value.size, (uint8_t *)object->value.data};
    if (object->lease.size > 0)
        kv->lease = (int64_t)strtoull(
            strrchr(phrase("/%.*s", SPAN_ARGS(object->lease)).text, '/') + 1, nullptr, 16);
    return kv;
}

/* The model has checked what the validators do by themselves. The records of a deleted range have
 * the revision of their request. */
static bool is_derived(const struct past_change *change)
{
    const struct past_record *record = &history.of[KERNEL].records[change->is->seq];

    return change->is->kind == OBJECT_IS_EXPIRED ||
           (hash_is_zero(&record->is->bundle) &&
            change->is->object.revision ==
                history.blocks[record->height].model->token_offset + change->is->seq + 1);
}

static void add_change(struct keyspace *space, const struct past_change *change)
{
    const struct object_fact *object = &change->is->object;
    struct revision *last = space->revisions[space->n_revisions - 1];

    if (last->number != (int64_t)object->revision) {
        struct revision *next = mem_new(1, sizeof(*next));
        *next = (struct revision){(int64_t)object->revision, last->compacted,
                                  keys_copy(&last->keys), .is_explained = is_derived(change)};
        PUSH(space, revisions, next);
        last = next;
    }
    if (strcmp(change->name + strlen(space->prefix), COMPACTED) != 0)
        PUSH(last, events, keys_change(&last->keys, kv_of(space, change)));
    else if (change->is->kind == OBJECT_IS_PUT)
        last->compacted = strtoll(phrase("%.*s", SPAN_ARGS(object->value)).text, nullptr, 10);
    else
        violation("faithful writes", "the compacted revision of %s is deleted", space->prefix);
}

static size_t count_up_to(struct keyspace *space, int64_t number)
{
    if (space->n_revisions == 0)
        PUSH(space, revisions, mem_new(1, sizeof(struct revision)));
    while (space->n_changes_read < history.of[KERNEL].n_changes) {
        const struct past_change *change = &history.of[KERNEL].changes[space->n_changes_read++];
        if (change->is->kind >= OBJECT_IS_PUT && has_prefix(change->name, space->prefix))
            add_change(space, change);
    }
    size_t low = 1, high = space->n_revisions;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (space->revisions[middle]->number > number)
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

struct revision *keyspace_at(struct keyspace *space, int64_t number)
{
    const size_t n = count_up_to(space, number);

    return space->revisions[n - 1];
}

struct revision *keyspace_after(struct keyspace *space, int64_t number)
{
    const size_t n = count_up_to(space, number);

    return n < space->n_revisions ? space->revisions[n] : nullptr;
}

/* ---- leases ---- */

struct past_change *keyspace_lease_change(const struct keyspace *space, int64_t id)
{
    const struct phrase resource = phrase("%s" LEASES "%016" PRIx64, space->prefix, (uint64_t)id);

    for (uint64_t i = history.of[KERNEL].n_changes; i-- > 0;) {
        struct past_change *change = &history.of[KERNEL].changes[i];
        if (change->is->kind < OBJECT_IS_PUT && strcmp(change->name, resource.text) == 0)
            return change;
    }
    return nullptr;
}

uint64_t keyspace_lease_end_ms(const struct keyspace *space, int64_t id)
{
    const struct past_change *change = keyspace_lease_change(space, id);

    if (change == nullptr)
        return 0;
    return change->is->kind == LEASE_IS_GRANTED
               ? model_lease(history_model(), KERNEL, span_of_text(change->name))->expires_ms
               : change->is->lease.expires_ms;
}

bool keyspace_may_lack_lease(const struct keyspace *space, int64_t id)
{
    const struct past_change *change = keyspace_lease_change(space, id);

    return change == nullptr || change->is->kind != LEASE_IS_GRANTED ||
           keyspace_lease_end_ms(space, id) < true_wall_ms() + SKEW_MS;
}
