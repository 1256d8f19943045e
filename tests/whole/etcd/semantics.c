/* etcd's key-value operations, written from its API's description. */
#include "tests/whole/etcd/semantics.h"

struct machine {
    struct keyspace *space;
    int64_t revision;
    struct keys keys; /* with the changes so far */
    struct evaluation result;
};

static Etcd__ResponseHeader *header_now(const struct machine *machine)
{
    Etcd__ResponseHeader *header = NEW_MESSAGE(response_header);

    header->revision = machine->revision + evaluation_writes(&machine->result);
    return header;
}

static int number_order(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

/* ---- ranges ---- */

static bool is_between(int64_t revision, int64_t min, int64_t max)
{
    return revision >= min && (max == 0 || revision <= max);
}

static bool sorts_before(const Etcd__RangeRequest *range, const Etcd__KeyValue *a,
                         const Etcd__KeyValue *b)
{
    const int orders[] = {
        [ETCD__RANGE_REQUEST__SORT__KEY] = bytes_order(a->key, b->key),
        [ETCD__RANGE_REQUEST__SORT__VERSION] = number_order(a->version, b->version),
        [ETCD__RANGE_REQUEST__SORT__CREATE] = number_order(a->create_revision, b->create_revision),
        [ETCD__RANGE_REQUEST__SORT__MOD] = number_order(a->mod_revision, b->mod_revision),
        [ETCD__RANGE_REQUEST__SORT__VALUE] = bytes_order(a->value, b->value)};

    return range->sort_order == ETCD__RANGE_REQUEST__ORDER__DESCEND
               ? orders[range->sort_target] > 0
               : orders[range->sort_target] < 0;
}

static void insert_sorted(const Etcd__RangeRequest *range, Etcd__RangeResponse *found,
                          Etcd__KeyValue *kv)
{
    size_t at = found->n_kvs;

    PUSH(found, kvs, kv);
    for (; at > 0 && sorts_before(range, kv, found->kvs[at - 1]); at--)
        found->kvs[at] = found->kvs[at - 1];
    found->kvs[at] = kv;
}

static Etcd__KeyValue *without_value(const Etcd__KeyValue *kv)
{
    Etcd__KeyValue *copy = NEW_MESSAGE(key_value);

    *copy = *kv;
    copy->value.len = 0;
    return copy;
}

static Etcd__RangeResponse *do_range(struct machine *machine, const Etcd__RangeRequest *range)
{
    const struct keys *keys =
        range->revision > 0 ? &keyspace_at(machine->space, range->revision)->keys : &machine->keys;
    Etcd__RangeResponse *found = NEW_MESSAGE(range_response);

    machine->result.is_in_future |= range->revision > machine->revision;
    if (range->revision > 0 && range->revision < machine->result.oldest_read)
        machine->result.oldest_read = range->revision;
    for (size_t i = 0; i < keys->n_kvs; i++) {
        Etcd__KeyValue *kv = keys->kvs[i];
        if (!key_is_in(kv->key, range->key, range->range_end))
            continue;
        found->count++;
        if (!range->count_only &&
            is_between(kv->mod_revision, range->min_mod_revision, range->max_mod_revision) &&
            is_between(kv->create_revision, range->min_create_revision, range->max_create_revision))
            insert_sorted(range, found, kv);
    }
    found->more = range->limit > 0 && found->n_kvs > (size_t)range->limit;
    if (found->more)
        found->n_kvs = (size_t)range->limit;
    for (size_t i = 0; range->keys_only && i < found->n_kvs; i++)
        found->kvs[i] = without_value(found->kvs[i]);
    found->header = header_now(machine);
    return found;
}

/* ---- writes ---- */

static Etcd__PutResponse *do_put(struct machine *machine, const Etcd__PutRequest *put)
{
    Etcd__KeyValue *old = keys_find(&machine->keys, put->key), *kv = NEW_MESSAGE(key_value);
    Etcd__PutResponse *response = NEW_MESSAGE(put_response);

    if (old != nullptr)
        *kv = *old;
    else
        kv->create_revision = machine->revision + 1;
    kv->key = put->key;
    kv->mod_revision = machine->revision + 1;
    kv->version++;
    if (!put->ignore_value)
        kv->value = put->value;
    if (!put->ignore_lease)
        kv->lease = put->lease;
    machine->result.lacks_key |= old == nullptr && (put->ignore_value || put->ignore_lease);
    machine->result.may_lack_lease |=
        kv->lease != 0 && keyspace_may_lack_lease(machine->space, kv->lease);
    PUSH(&machine->result, events, keys_change(&machine->keys, kv));
    response->prev_kv = put->prev_kv ? old : nullptr;
    response->header = header_now(machine);
    return response;
}

static Etcd__DeleteResponse *do_delete(struct machine *machine, const Etcd__DeleteRequest *range)
{
    Etcd__DeleteResponse *response = NEW_MESSAGE(delete_response);

    for (size_t i = 0; i < machine->keys.n_kvs;) {
        Etcd__KeyValue *old = machine->keys.kvs[i];
        if (!key_is_in(old->key, range->key, range->range_end)) {
            i++;
            continue;
        }
        Etcd__KeyValue *tombstone = NEW_MESSAGE(key_value);
        tombstone->key = old->key;
        tombstone->mod_revision = machine->revision + 1;
        PUSH(&machine->result, events, keys_change(&machine->keys, tombstone));
        response->deleted++;
        if (range->prev_kv)
            PUSH(response, prev_kvs, old);
    }
    response->header = header_now(machine);
    return response;
}

static Etcd__HeaderResponse *do_compact(struct machine *machine,
                                        const Etcd__CompactionRequest *compaction)
{
    Etcd__HeaderResponse *response = NEW_MESSAGE(header_response);

    machine->result.compacts_to = compaction->revision;
    machine->result.is_in_future = compaction->revision > machine->revision;
    machine->result.repeats_compaction =
        compaction->revision <= keyspace_at(machine->space, machine->revision)->compacted;
    response->header = header_now(machine);
    return response;
}

/* ---- transactions ---- */

static bool holds_for(const Etcd__Compare *compare, const Etcd__KeyValue *kv)
{
    const int orders[] = {
        [ETCD__COMPARE__TARGET__VERSION] = number_order(kv->version, compare->version),
        [ETCD__COMPARE__TARGET__CREATE] =
            number_order(kv->create_revision, compare->create_revision),
        [ETCD__COMPARE__TARGET__MOD] = number_order(kv->mod_revision, compare->mod_revision),
        [ETCD__COMPARE__TARGET__VALUE] = bytes_order(kv->value, compare->value),
        [ETCD__COMPARE__TARGET__LEASE] = number_order(kv->lease, compare->lease)};
    const int order = orders[compare->target];
    const bool results[] = {[ETCD__COMPARE__RELATION__EQUAL] = order == 0,
                            [ETCD__COMPARE__RELATION__GREATER] = order > 0,
                            [ETCD__COMPARE__RELATION__LESS] = order < 0,
                            [ETCD__COMPARE__RELATION__NOT_EQUAL] = order != 0};

    return results[compare->result];
}

/* Where there is no key, all numbers are 0, and every comparison of values fails. */
static bool holds(const Etcd__Compare *compare, const struct keys *keys)
{
    static const Etcd__KeyValue absent = ETCD__KEY_VALUE__INIT;
    bool is_empty = true;

    for (size_t i = 0; i < keys->n_kvs; i++) {
        if (!key_is_in(keys->kvs[i]->key, compare->key, compare->range_end))
            continue;
        if (!holds_for(compare, keys->kvs[i]))
            return false;
        is_empty = false;
    }
    return !is_empty ||
           (compare->target != ETCD__COMPARE__TARGET__VALUE && holds_for(compare, &absent));
}

static Etcd__TxnResponse *do_txn(struct machine *machine, const Etcd__TxnRequest *txn);

static Etcd__ResponseOp *do_operation(struct machine *machine, const Etcd__RequestOp *operation)
{
    Etcd__ResponseOp *response = NEW_MESSAGE(response_op);

    if (operation->request_range != nullptr) {
        response->response_range = do_range(machine, operation->request_range);
    } else if (operation->request_put != nullptr) {
        response->response_put = do_put(machine, operation->request_put);
    } else if (operation->request_delete_range != nullptr) {
        response->response_delete_range = do_delete(machine, operation->request_delete_range);
    } else {
        response->response_txn = do_txn(machine, operation->request_txn);
        response->response_txn->header->revision = 0;
    }
    return response;
}

/* Even the compares of a nested transaction see the keys from before the request. */
static Etcd__TxnResponse *do_txn(struct machine *machine, const Etcd__TxnRequest *txn)
{
    const struct keys *before = &keyspace_at(machine->space, machine->revision)->keys;
    Etcd__TxnResponse *response = NEW_MESSAGE(txn_response);

    response->succeeded = true;
    for (size_t i = 0; i < txn->n_compare; i++)
        response->succeeded &= holds(txn->compare[i], before);
    for (size_t i = 0; i < (response->succeeded ? txn->n_success : txn->n_failure); i++)
        PUSH(response, responses,
             do_operation(machine, response->succeeded ? txn->success[i] : txn->failure[i]));
    response->header = header_now(machine);
    return response;
}

/* ---- requests ---- */

static void *do_request(struct machine *machine, const void *request)
{
    const ProtobufCMessageDescriptor *type = ((const ProtobufCMessage *)request)->descriptor;

    if (type == TYPE_OF(range_request))
        return do_range(machine, request);
    if (type == TYPE_OF(put_request))
        return do_put(machine, request);
    if (type == TYPE_OF(delete_request))
        return do_delete(machine, request);
    if (type == TYPE_OF(compaction_request))
        return do_compact(machine, request);
    MUST(type == TYPE_OF(txn_request));
    return do_txn(machine, request);
}

struct evaluation evaluate_request(struct keyspace *space, const void *request, int64_t revision)
{
    struct machine machine = {space, revision, keys_copy(&keyspace_at(space, revision)->keys),
                              .result.oldest_read = INT64_MAX};

    machine.result.response = do_request(&machine, request);
    free((void *)machine.keys.kvs);
    return machine.result;
}

bool evaluation_makes(const struct evaluation *result, const struct revision *revision)
{
    if (evaluation_fails(result) || result->n_events != revision->n_events)
        return false;
    for (size_t i = 0; i < result->n_events; i++) {
        size_t k = 0;
        while (k < revision->n_events && !message_eq(result->events[i], revision->events[k]))
            k++;
        if (k == revision->n_events)
            return false;
    }
    return result->n_events > 0 || result->compacts_to == revision->compacted;
}
