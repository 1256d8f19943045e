#include "services/gateway/etcd/etcd_parse.h"

static const char *const relations[] = {"EQUAL", "GREATER", "LESS", "NOT_EQUAL", NULL};
static const char *const targets[] = {"VERSION", "CREATE", "MOD", "VALUE", "LEASE", NULL};
static const char *const orders[] = {"NONE", "ASCEND", "DESCEND", NULL};
static const char *const sorts[] = {"KEY", "VERSION", "CREATE", "MOD", "VALUE", NULL};

/* The member that holds the operand of a compare. */
static const char *const operands[] = {
    [ETCD_VERSION] = "version",  [ETCD_CREATE] = "create_revision",
    [ETCD_MOD] = "mod_revision", [ETCD_VALUE] = "value",
    [ETCD_LEASE] = "lease",
};

static const char *const requests[] = {
    [ETCD_OP_GET] = "request_range",
    [ETCD_OP_PUT] = "request_put",
    [ETCD_OP_DELETE] = "request_delete_range",
    [ETCD_OP_TXN] = "request_txn",
};

#define REFUSE(parser, kind, ...)                                                                  \
    (etcd_fields_are_good((parser)->fields) &&                                                     \
     etcd_error_explain(&(parser)->fields->error, kind, __VA_ARGS__))

bool etcd_parse_name(struct etcd_parser *parser, struct span key, struct etcd_name *ret_name)
{
    return etcd_name_of_key(parser->prefix, key, ret_name) ||
           REFUSE(parser, ETCD_UNIMPLEMENTED,
                  "a key of this caller can have at most %zu bytes, where each byte outside 0x22 "
                  "to 0x7d counts three times",
                  ETCD_NAME_MAX - strlen(parser->prefix));
}

bool etcd_parse_lease(struct etcd_parser *parser, int64_t id, struct etcd_name *ret_name)
{
    return etcd_name_of_lease(parser->prefix, id, ret_name) ||
           REFUSE(parser, ETCD_UNIMPLEMENTED,
                  "the caller's prefix leaves no room for the name of a lease; use a shorter one");
}

static struct span parse_key(struct etcd_parser *parser, const json_t *body)
{
    const struct span key = etcd_field_bytes(parser->fields, body, "key");

    if (key.size == 0)
        etcd_fields_fail(parser->fields, ETCD_EMPTY_KEY);
    return key;
}

static void parse_range(struct etcd_parser *parser, const json_t *body, struct etcd_op *op)
{
    const struct span key = parse_key(parser, body);
    const struct span end = etcd_field_bytes(parser->fields, body, "range_end");

    etcd_range_of(parser->prefix, key, end, &op->range);
    op->is_open_ended = end.size == 1 && end.data[0] == 0;
}

/* "serializable" allows a stale answer, and gets a current one. */
static void parse_get(struct etcd_fields *fields, const json_t *body, struct etcd_get *get)
{
    get->limit = etcd_field_number(fields, body, "limit");
    get->revision = etcd_field_number(fields, body, "revision");
    get->min_mod = etcd_field_number(fields, body, "min_mod_revision");
    get->max_mod = etcd_field_number(fields, body, "max_mod_revision");
    get->min_create = etcd_field_number(fields, body, "min_create_revision");
    get->max_create = etcd_field_number(fields, body, "max_create_revision");
    get->order = (enum etcd_order)etcd_field_choice(fields, body, "sort_order", orders);
    get->sort = (enum etcd_sort)etcd_field_choice(fields, body, "sort_target", sorts);
    get->is_keys_only = etcd_field_flag(fields, body, "keys_only");
    get->is_count_only = etcd_field_flag(fields, body, "count_only");
    (void)etcd_field_flag(fields, body, "serializable");
}

static void parse_put(struct etcd_parser *parser, const json_t *body, struct etcd_op *op)
{
    struct etcd_fields *fields = parser->fields;
    struct etcd_put *put = &op->put;
    const struct span key = parse_key(parser, body);
    int64_t lease = etcd_field_number(fields, body, "lease");

    put->value = etcd_field_bytes(fields, body, "value");
    put->keeps_value = etcd_field_flag(fields, body, "ignore_value");
    put->keeps_lease = etcd_field_flag(fields, body, "ignore_lease");
    if (put->keeps_value && put->value.size > 0)
        etcd_fields_fail(fields, ETCD_VALUE_PROVIDED);
    if (put->keeps_lease && lease != 0)
        etcd_fields_fail(fields, ETCD_LEASE_PROVIDED);
    if (put->value.size > APM2_VALUE_BYTES_MAX)
        (void)REFUSE(parser, ETCD_UNIMPLEMENTED, "a value can have at most %d bytes, not %zu",
                     APM2_VALUE_BYTES_MAX, put->value.size);
    op->range.kind = ETCD_RANGE_ONE;
    (void)etcd_parse_name(parser, key, &op->range.from);
    if (lease != 0) {
        struct etcd_name *resource = etcd_fields_new(fields, 1, sizeof(*resource));
        (void)etcd_parse_lease(parser, lease, resource);
        put->lease = resource->text;
    }
}

static void parse_compare(struct etcd_parser *parser, const json_t *body,
                          struct etcd_compare *compare)
{
    struct etcd_fields *fields = parser->fields;

    etcd_range_of(parser->prefix, parse_key(parser, body), span_of(NULL, 0), &compare->range);
    if (etcd_field_bytes(fields, body, "range_end").size > 0)
        (void)REFUSE(parser, ETCD_UNIMPLEMENTED,
                     "a compare cannot have \"range_end\"; compare each key by itself");
    compare->relation = (enum etcd_relation)etcd_field_choice(fields, body, "result", relations);
    compare->target = (enum etcd_target)etcd_field_choice(fields, body, "target", targets);
    if (compare->target == ETCD_VALUE)
        compare->value = etcd_field_bytes(fields, body, operands[ETCD_VALUE]);
    else
        compare->number = etcd_field_number(fields, body, operands[compare->target]);
}

static void parse_op(struct etcd_parser *parser, const json_t *body, size_t room,
                     struct etcd_op *op);

static void parse_branch(struct etcd_parser *parser, const json_t *list, size_t room,
                         struct etcd_branch *branch)
{
    branch->n = json_array_size(list);
    branch->ops = etcd_fields_new(parser->fields, branch->n, sizeof(*branch->ops));
    for (size_t i = 0; i < branch->n; i++) {
        const json_t *body = NULL;
        for (size_t kind = 0; kind < N_ELEMENTS(requests); kind++) {
            const json_t *found = etcd_field_of_type(parser->fields, json_array_get(list, i),
                                                     requests[kind], JSON_OBJECT);
            if (found == NULL)
                continue;
            if (body != NULL)
                (void)REFUSE(parser, ETCD_MALFORMED, "an operation must have only one request");
            body = found;
            branch->ops[i].kind = (enum etcd_op_kind)kind;
        }
        if (body == NULL) /* as etcd says it */
            etcd_fields_fail(parser->fields, ETCD_KEY_NOT_FOUND);
        else
            parse_op(parser, body, room, &branch->ops[i]);
    }
}

static size_t larger(size_t a, size_t b)
{
    return a > b ? a : b;
}

static void parse_txn(struct etcd_parser *parser, const json_t *body, size_t room,
                      struct etcd_txn *txn)
{
    struct etcd_fields *fields = parser->fields;
    const json_t *compares = etcd_field_of_type(fields, body, "compare", JSON_ARRAY);
    const json_t *success = etcd_field_of_type(fields, body, "success", JSON_ARRAY);
    const json_t *failure = etcd_field_of_type(fields, body, "failure", JSON_ARRAY);
    size_t n = json_array_size(compares);
    size_t longest = larger(n, larger(json_array_size(success), json_array_size(failure)));

    if (longest > room)
        etcd_fields_fail(fields, ETCD_TOO_MANY_OPS);
    parser->n_items += n + json_array_size(success) + json_array_size(failure);
    if (parser->n_items > ETCD_ITEMS_MAX)
        (void)REFUSE(parser, ETCD_UNIMPLEMENTED,
                     "a transaction can have at most %u compares and operations in all",
                     ETCD_ITEMS_MAX);
    if (!etcd_fields_are_good(fields))
        return;
    txn->n_compares = n;
    txn->compares = etcd_fields_new(fields, n, sizeof(*txn->compares));
    for (size_t i = 0; i < n; i++)
        parse_compare(parser, json_array_get(compares, i), &txn->compares[i]);
    parse_branch(parser, success, room - longest, &txn->success);
    parse_branch(parser, failure, room - longest, &txn->failure);
}

static void parse_op(struct etcd_parser *parser, const json_t *body, size_t room,
                     struct etcd_op *op)
{
    if (op->kind == ETCD_OP_PUT || op->kind == ETCD_OP_DELETE)
        op->wants_previous = etcd_field_flag(parser->fields, body, "prev_kv");
    switch (op->kind) {
    case ETCD_OP_GET:
        parse_get(parser->fields, body, &op->get);
        parse_range(parser, body, op);
        break;
    case ETCD_OP_PUT:
        parse_put(parser, body, op);
        break;
    case ETCD_OP_DELETE:
        parse_range(parser, body, op);
        break;
    case ETCD_OP_TXN:
        parse_txn(parser, body, room, &op->txn);
        break;
    }
}

struct etcd_op *etcd_parse(struct etcd_parser *parser, enum etcd_op_kind kind, const json_t *body)
{
    struct etcd_op *op = etcd_fields_new(parser->fields, 1, sizeof(*op));

    op->kind = kind;
    parse_op(parser, body, ETCD_TXN_OPS_MAX, op);
    if (etcd_fields_are_good(parser->fields) && etcd_op_has_duplicate(op))
        etcd_fields_fail(parser->fields, ETCD_DUPLICATE_KEY);
    return etcd_fields_are_good(parser->fields) ? op : NULL;
}
