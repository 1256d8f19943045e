/* Draws requests. It looks at the present keys, so that compares often hold. */
#include "tests/whole/etcd/requests.h"

constexpr unsigned DEPTH_MAX = 2;
#define BYTES(text) {sizeof(text) - 1, (uint8_t *)(text)}

/* In ascending order, with bytes that names have to escape. The last one is only a bound. */
static const ProtobufCBinaryData busy_keys[] = {BYTES("k/a"),  BYTES("k/a\0"),  BYTES("k/a b"),
                                                BYTES("k/a!"), BYTES("k/ab"),   BYTES("k/b"),
                                                BYTES("k/~"),  BYTES("k/\xff"), BYTES("k0")};
#define BUSY_KEYS ((uint32_t)N_ELEMENTS(busy_keys) - 1)

/* etcd refuses a transaction that can put a key and change it again. Each busy key has a bit. */
struct touched {
    uint32_t puts, deletes;
};

struct key_range draw_busy_range(void)
{
    const uint32_t first = draw(0, BUSY_KEYS - 1);

    if (one_in(2))
        return (struct key_range){.key = busy_keys[first]};
    return (struct key_range){busy_keys[first], busy_keys[draw(first + 1, BUSY_KEYS)]};
}

struct key_range draw_key_range(void)
{
    static const struct key_range wide[] = {{BYTES("\0"), BYTES("\0")},
                                            {BYTES("k/"), BYTES("k0")},
                                            {BYTES("k/b"), BYTES("\0")},
                                            {BYTES("m/"), BYTES("m0")}};

    return one_in(2) ? DRAW_FROM(wide) : draw_busy_range();
}

static uint32_t bits_of(ProtobufCBinaryData key, ProtobufCBinaryData end)
{
    uint32_t bits = 0;

    for (uint32_t i = 0; i < BUSY_KEYS; i++)
        bits |= (uint32_t)key_is_in(busy_keys[i], key, end) << i;
    return bits;
}

int64_t draw_revision(const struct etcd_client *client)
{
    const int64_t present = present_revision();
    const int64_t compacted = keyspace_at(client->space, present)->compacted;

    if (present == 0 || one_in(12))
        return present + draw_scale(1, 64);
    if (compacted > 1 && one_in(6))
        return compacted - 1 + draw(0, 2);
    return present + 1 - draw_scale(1, (uint32_t)present);
}

/* ---- operations ---- */

Etcd__RangeRequest *draw_range(const struct etcd_client *client)
{
    const struct key_range keys = draw_key_range();
    Etcd__RangeRequest *range = NEW_MESSAGE(range_request);
    int64_t *filters[] = {&range->min_mod_revision, &range->max_mod_revision,
                          &range->min_create_revision, &range->max_create_revision};

    range->key = keys.key;
    range->range_end = keys.end;
    range->limit = one_in(2) ? draw_scale(1, 16) : 0;
    range->revision = one_in(4) ? draw_revision(client) : 0;
    range->keys_only = one_in(5);
    range->count_only = one_in(8);
    range->serializable = one_in(4);
    if (one_in(4)) {
        range->sort_order = draw(range->limit > 0, ETCD__RANGE_REQUEST__ORDER__DESCEND);
        range->sort_target = draw(0, ETCD__RANGE_REQUEST__SORT__VALUE);
    }
    for (size_t i = 0; i < N_ELEMENTS(filters); i++)
        *filters[i] = one_in(16) ? draw_revision(client) : 0;
    return range;
}

Etcd__PutRequest *put_of(const char *key, uint32_t size)
{
    Etcd__PutRequest *put = NEW_MESSAGE(put_request);
    char *value = mem_printf("%-*s", (int)size, unique_name().text);

    put->key = bytes_of(key);
    put->value = (ProtobufCBinaryData){strlen(value), (uint8_t *)value};
    return put;
}

static Etcd__PutRequest *draw_put(const struct etcd_client *client)
{
    Etcd__PutRequest *put = put_of("", one_in(8) ? draw_scale(16, 2048) : 0);

    put->key = busy_keys[draw(0, BUSY_KEYS - 1)];
    put->prev_kv = one_in(2);
    put->ignore_value = one_in(12);
    put->ignore_lease = one_in(12);
    if (put->ignore_value || one_in(16))
        put->value.len = 0;
    if (!put->ignore_lease && one_in(2))
        put->lease = client->lease;
    return put;
}

Etcd__DeleteRequest *delete_of(ProtobufCBinaryData key)
{
    Etcd__DeleteRequest *request = NEW_MESSAGE(delete_request);

    request->key = key;
    request->prev_kv = one_in(2);
    return request;
}

static Etcd__DeleteRequest *draw_delete(void)
{
    const struct key_range keys = draw_busy_range();
    Etcd__DeleteRequest *request = delete_of(keys.key);

    request->range_end = keys.end;
    return request;
}

/* ---- transactions ---- */

static Etcd__Compare *draw_compare(const struct etcd_client *client)
{
    static const Etcd__KeyValue absent = ETCD__KEY_VALUE__INIT;
    const struct key_range keys = draw_busy_range();
    const int64_t revision = one_in(3) ? draw_revision(client) : present_revision();
    const Etcd__KeyValue *kv = keys_find(&keyspace_at(client->space, revision)->keys, keys.key);
    Etcd__Compare *compare = NEW_MESSAGE(compare);

    kv = kv != nullptr ? kv : &absent;
    compare->key = keys.key;
    if (one_in(2))
        compare->range_end = keys.end;
    compare->result = one_in(2) ? draw(0, ETCD__COMPARE__RELATION__NOT_EQUAL) : 0;
    compare->target = draw(0, ETCD__COMPARE__TARGET__LEASE);
    if (compare->target == ETCD__COMPARE__TARGET__VERSION)
        compare->version = kv->version;
    else if (compare->target == ETCD__COMPARE__TARGET__CREATE)
        compare->create_revision = kv->create_revision;
    else if (compare->target == ETCD__COMPARE__TARGET__MOD)
        compare->mod_revision = kv->mod_revision;
    else if (compare->target == ETCD__COMPARE__TARGET__VALUE)
        compare->value = kv->value;
    else
        compare->lease = kv->lease;
    return compare;
}

static Etcd__TxnRequest *draw_txn(const struct etcd_client *client, struct touched *touched,
                                  uint32_t depth);

static Etcd__RequestOp *draw_operation(const struct etcd_client *client, struct touched *touched,
                                       uint32_t depth)
{
    Etcd__RequestOp *operation = NEW_MESSAGE(request_op);
    Etcd__PutRequest *put = draw_put(client);
    Etcd__DeleteRequest *removal = draw_delete();
    const uint32_t put_bit = bits_of(put->key, (ProtobufCBinaryData){0, nullptr});
    const uint32_t deleted_bits = bits_of(removal->key, removal->range_end);

    if (depth < DEPTH_MAX && one_in(6)) {
        operation->request_txn = draw_txn(client, touched, depth + 1);
    } else if ((put_bit & (touched->puts | touched->deletes)) == 0 && one_in(2)) {
        operation->request_put = put;
        touched->puts |= put_bit;
    } else if ((deleted_bits & touched->puts) == 0 && one_in(3)) {
        operation->request_delete_range = removal;
        touched->deletes |= deleted_bits;
    } else {
        operation->request_range = draw_range(client);
    }
    return operation;
}

static Etcd__TxnRequest *draw_txn(const struct etcd_client *client, struct touched *touched,
                                  uint32_t depth)
{
    Etcd__TxnRequest *txn = NEW_MESSAGE(txn_request);
    struct touched on_failure = *touched;

    for (uint32_t n = draw(0, 2); n > 0; n--)
        PUSH(txn, compare, draw_compare(client));
    for (uint32_t n = draw(0, 4 - depth); n > 0; n--)
        PUSH(txn, success, draw_operation(client, touched, depth));
    for (uint32_t n = draw(0, 2); n > 0; n--)
        PUSH(txn, failure, draw_operation(client, &on_failure, depth));
    touched->puts |= on_failure.puts;
    touched->deletes |= on_failure.deletes;
    return txn;
}

const void *draw_request(const struct etcd_client *client)
{
    if (one_in(3))
        return draw_txn(client, &(struct touched){0, 0}, 0);
    if (one_in(2))
        return draw_put(client);
    if (one_in(4))
        return draw_delete();
    return draw_range(client);
}

/* ---- locks ---- */

Etcd__RequestOp *put_op(const char *key, int64_t lease)
{
    Etcd__RequestOp *op = NEW_MESSAGE(request_op);

    op->request_put = put_of(key, 0);
    op->request_put->lease = lease;
    return op;
}

Etcd__RequestOp *get_op(const char *key)
{
    Etcd__RequestOp *op = NEW_MESSAGE(request_op);

    op->request_range = NEW_MESSAGE(range_request);
    op->request_range->key = bytes_of(key);
    return op;
}

Etcd__TxnRequest *recipe_of(const char *lock, const char *key, int64_t lease)
{
    Etcd__RequestOp *oldest = get_op(phrase("%s/", lock).text);
    Etcd__TxnRequest *txn = NEW_MESSAGE(txn_request);
    Etcd__Compare *is_new = NEW_MESSAGE(compare);

    oldest->request_range->range_end = bytes_of(phrase("%s0", lock).text);
    oldest->request_range->sort_target = ETCD__RANGE_REQUEST__SORT__CREATE;
    oldest->request_range->sort_order = ETCD__RANGE_REQUEST__ORDER__ASCEND;
    oldest->request_range->limit = 1;
    is_new->key = bytes_of(key);
    is_new->target = ETCD__COMPARE__TARGET__CREATE;
    PUSH(txn, compare, is_new);
    PUSH(txn, success, put_op(key, lease));
    PUSH(txn, success, oldest);
    PUSH(txn, failure, get_op(key));
    PUSH(txn, failure, oldest);
    return txn;
}
