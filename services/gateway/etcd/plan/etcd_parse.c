#include "services/gateway/etcd/plan/etcd_parse.h"

#include <string.h>

struct etcd_range etcd_parse_range(struct etcd_parser *parser, struct span key, struct span end)
{
    UNCLEARED struct etcd_name room[2];
    const struct etcd_range range = key_space_range(parser->space, key, end, room);

    if (key.size == 0)
        etcd_arena_fail(parser->arena, ETCD_EMPTY_KEY);
    else if (!key_space_holds(parser->space, key, end))
        (void)ETCD_ARENA_EXPLAIN(parser->arena, ETCD_UNIMPLEMENTED,
                                 "a range has to lie within one of this caller's prefixes; ask for "
                                 "each by itself, as for all keys that begin with \"%s\"",
                                 parser->space->first);
    else if (end.size == 0 && key_space_is_bare_prefix(parser->space, key))
        (void)ETCD_ARENA_EXPLAIN(parser->arena, ETCD_UNIMPLEMENTED,
                                 "\"%.*s\" is one of this caller's prefixes, and no key; ask for "
                                 "the keys that begin with it",
                                 (int)key.size, (const char *)key.data);
    return (struct etcd_range){range.kind, etcd_arena_text(parser->arena, range.from),
                               end.size > 0 ? etcd_arena_text(parser->arena, range.to) : ""};
}

const char *etcd_parse_lease(struct etcd_parser *parser, int64_t id)
{
    UNCLEARED struct etcd_name name;

    if (etcd_name_of_lease(parser->prefix, id, &name))
        return etcd_arena_text(parser->arena, name.text);
    (void)ETCD_ARENA_EXPLAIN(
        parser->arena, ETCD_UNIMPLEMENTED,
        "the caller's prefix leaves no room for the name of a lease; use a shorter one");
    return "";
}

/* Protobuf lets any number pass for an enum. */
static unsigned choice_of(struct etcd_parser *parser, const char *name, unsigned value,
                          unsigned max)
{
    if (value <= max)
        return value;
    (void)ETCD_ARENA_EXPLAIN(parser->arena, ETCD_MALFORMED, "\"%s\" must be 0 to %u", name, max);
    return 0;
}

static void parse_keys(struct etcd_parser *parser, struct span key, struct span end,
                       struct etcd_op *op)
{
    op->range = etcd_parse_range(parser, key, end);
    op->form = key_space_form_of_key(parser->space, key);
}

static void parse_get(struct etcd_parser *parser, const Etcd__RangeRequest *asked,
                      struct etcd_op *op)
{
    parser->names_revision |= asked->revision > 0;
    op->kind = ETCD_OP_GET;
    parse_keys(parser, etcd_span(asked->key), etcd_span(asked->range_end), op);
    op->get = (struct etcd_get){
        .limit = asked->limit,
        .revision = asked->revision,
        .min_mod = asked->min_mod_revision,
        .max_mod = asked->max_mod_revision,
        .min_create = asked->min_create_revision,
        .max_create = asked->max_create_revision,
        .order = choice_of(parser, "sort_order", asked->sort_order, ETCD_DESCEND),
        .sort = choice_of(parser, "sort_target", asked->sort_target, ETCD_BY_VALUE),
        .is_keys_only = asked->keys_only,
        .is_count_only = asked->count_only,
        .is_serializable = asked->serializable,
    };
}

static void parse_put(struct etcd_parser *parser, const Etcd__PutRequest *asked, struct etcd_op *op)
{
    op->kind = ETCD_OP_PUT;
    parse_keys(parser, etcd_span(asked->key), span_of(nullptr, 0), op);
    op->wants_previous = asked->prev_kv;
    if (asked->ignore_value && asked->value.len > 0)
        etcd_arena_fail(parser->arena, ETCD_VALUE_PROVIDED);
    if (asked->ignore_lease && asked->lease != 0)
        etcd_arena_fail(parser->arena, ETCD_LEASE_PROVIDED);
    if (op->range.kind != ETCD_RANGE_ONE)
        (void)ETCD_ARENA_EXPLAIN(parser->arena, ETCD_UNIMPLEMENTED,
                                 "a key of this caller can have at most %zu bytes, where each byte "
                                 "outside 0x22 to 0x7d counts three times",
                                 ETCD_NAME_MAX -
                                     (op->form.has_prefix ? 0 : strlen(op->form.prefix)));
    op->put =
        (struct etcd_put){etcd_span(asked->value),
                          asked->lease != 0 ? etcd_parse_lease(parser, asked->lease) : nullptr,
                          asked->ignore_value, asked->ignore_lease};
}

static void parse_delete(struct etcd_parser *parser, const Etcd__DeleteRequest *asked,
                         struct etcd_op *op)
{
    op->kind = ETCD_OP_DELETE;
    parse_keys(parser, etcd_span(asked->key), etcd_span(asked->range_end), op);
    op->is_open_ended = span_eq(etcd_span(asked->range_end), span_of("", 1));
    op->wants_previous = asked->prev_kv;
}

static void parse_compare(struct etcd_parser *parser, const Etcd__Compare *asked,
                          struct etcd_compare *compare)
{
    const int64_t numbers[] = {[ETCD_VERSION] = asked->version,
                               [ETCD_CREATE] = asked->create_revision,
                               [ETCD_MOD] = asked->mod_revision,
                               [ETCD_LEASE] = asked->lease};

    compare->range = etcd_parse_range(parser, etcd_span(asked->key), etcd_span(asked->range_end));
    compare->relation = choice_of(parser, "result", asked->result, ETCD_NOT_EQUAL);
    compare->target = choice_of(parser, "target", asked->target, ETCD_LEASE);
    compare->number = numbers[compare->target];
    if (compare->target == ETCD_VALUE)
        compare->value = etcd_span(asked->value);
}

static void parse_op(struct etcd_parser *parser, const void *message, size_t room,
                     struct etcd_op *op);

static struct etcd_branch parse_branch(struct etcd_parser *parser, Etcd__RequestOp *const *list,
                                       size_t n, size_t room)
{
    const struct etcd_branch branch = {etcd_arena_new(parser->arena, n, sizeof(struct etcd_op)), n};

    for (size_t i = 0; i < n; i++) {
        const void *requests[] = {list[i]->request_range, list[i]->request_put,
                                  list[i]->request_delete_range, list[i]->request_txn};
        size_t n_given = 0;
        for (size_t k = 0; k < N_ELEMENTS(requests); k++)
            if (requests[k] != nullptr && n_given++ == 0)
                parse_op(parser, requests[k], room, &branch.ops[i]);
        if (n_given == 0) /* as etcd says it */
            etcd_arena_fail(parser->arena, ETCD_KEY_NOT_FOUND);
        if (n_given > 1)
            (void)ETCD_ARENA_EXPLAIN(parser->arena, ETCD_MALFORMED,
                                     "an operation must have only one request");
    }
    return branch;
}

static size_t larger(size_t a, size_t b)
{
    return a > b ? a : b;
}

static void parse_txn(struct etcd_parser *parser, const Etcd__TxnRequest *asked, size_t room,
                      struct etcd_op *op)
{
    size_t longest = larger(asked->n_compare, larger(asked->n_success, asked->n_failure));
    struct etcd_txn *txn = &op->txn;

    op->kind = ETCD_OP_TXN;
    if (longest > room)
        etcd_arena_fail(parser->arena, ETCD_TOO_MANY_OPS);
    parser->n_items += asked->n_compare + asked->n_success + asked->n_failure;
    if (parser->n_items > ETCD_ITEMS_MAX)
        (void)ETCD_ARENA_EXPLAIN(parser->arena, ETCD_UNIMPLEMENTED,
                                 "a transaction can have at most %u compares and operations in all",
                                 ETCD_ITEMS_MAX);
    if (!etcd_arena_is_good(parser->arena))
        return;
    txn->n_compares = asked->n_compare;
    txn->compares = etcd_arena_new(parser->arena, txn->n_compares, sizeof(*txn->compares));
    for (size_t i = 0; i < txn->n_compares; i++)
        parse_compare(parser, asked->compare[i], &txn->compares[i]);
    txn->success = parse_branch(parser, asked->success, asked->n_success, room - longest);
    txn->failure = parse_branch(parser, asked->failure, asked->n_failure, room - longest);
}

static void parse_op(struct etcd_parser *parser, const void *message, size_t room,
                     struct etcd_op *op)
{
    const ProtobufCMessageDescriptor *type = ((const ProtobufCMessage *)message)->descriptor;

    if (type == &etcd__range_request__descriptor)
        parse_get(parser, message, op);
    else if (type == &etcd__put_request__descriptor)
        parse_put(parser, message, op);
    else if (type == &etcd__delete_request__descriptor)
        parse_delete(parser, message, op);
    else
        parse_txn(parser, message, room, op);
}

struct etcd_op *etcd_parse(struct etcd_parser *parser, const ProtobufCMessage *message)
{
    struct etcd_op *op = etcd_arena_new(parser->arena, 1, sizeof(*op));

    parse_op(parser, message, ETCD_TXN_OPS_MAX, op);
    if (etcd_arena_is_good(parser->arena) && etcd_op_has_duplicate(op))
        etcd_arena_fail(parser->arena, ETCD_DUPLICATE_KEY);
    return etcd_arena_is_good(parser->arena) ? op : nullptr;
}
