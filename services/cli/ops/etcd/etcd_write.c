#include "services/cli/ops/etcd/etcd_write.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/etcd/etcd_limit.h"
#include "common/pure/etcd/etcd_name.h"
#include "services/cli/ops/etcd/etcd_leases.h"
#include "services/cli/ops/etcd/etcd_read.h"

/* A transaction takes no further key beyond this. */
#define BATCH_BYTES ((size_t)256 * KIB)
/* What etcd's database needs at least for a key, beside its name and value. */
constexpr unsigned STORED_KEY_BYTES = 50;
/* Its pages are seldom full, and each transaction leaves a revision of the mark. */
constexpr unsigned ADVISED_SPACE_FACTOR = 4;
/* So many are granted before their keys are attached. */
constexpr unsigned LEASES_AT_ONCE = 100;

/* ---- operations ---- */

static json_t *key_of(const struct move *move, const struct move_key *key)
{
    uint8_t bytes[ETCD_NAME_MAX];

    return etcd_link_of_bytes(span_of(bytes, etcd_name_to_key(move->prefix, key->name, bytes)));
}

/* Consumes the key, as the next one does. */
static json_t *put_of(json_t *key, struct span value)
{
    return json_pack("{s:{s:o, s:o}}", "request_put", "key", key, "value",
                     etcd_link_of_bytes(value));
}

static json_t *delete_of(json_t *key)
{
    return json_pack("{s:{s:o}}", "request_delete_range", "key", key);
}

static json_t *put_of_mark(const struct move *move)
{
    return put_of(etcd_read_mark_key(move), log_text(move->mark.text));
}

/* ---- transactions ---- */

/* Zeroed apart from `move`, it is empty. */
struct batch {
    struct move *move;
    json_t *operations;
    size_t bytes;
};

static void transact(struct move *move, json_t *request, struct command_error *error)
{
    json_t *answer = etcd_link_call(&move->link, "kv/txn", request, error);

    if (answer != nullptr)
        move->target.revision = etcd_link_revision(answer);
    json_decref(answer);
}

static void flush(struct batch *batch, struct command_error *error)
{
    if (batch->operations == nullptr)
        return;
    (void)json_array_append_new(batch->operations, put_of_mark(batch->move));
    transact(batch->move, json_pack("{s:o}", "success", batch->operations), error);
    *batch = (struct batch){.move = batch->move};
}

static void add(struct batch *batch, json_t *operation, size_t bytes, struct command_error *error)
{
    if (json_array_size(batch->operations) + 1 == ETCD_TXN_OPS_MAX ||
        batch->bytes + bytes > BATCH_BYTES)
        flush(batch, error);
    if (batch->operations == nullptr)
        batch->operations = json_array();
    (void)json_array_append_new(batch->operations, operation);
    batch->bytes += bytes;
}

enum apm_err etcd_write(struct move *move, struct command_error *ret_error)
{
    const struct move_plan *plan = &move->plan;
    struct batch batch = {.move = move};
    uint64_t created = 0; /* of the batch's keys in the source; 0: it has deletes */

    for (size_t i = 0; i < plan->n_steps && ret_error->err == APM_OK; i++) {
        const struct move_key *key = plan->steps[i].key, *copy = plan->steps[i].copy;
        if (key == nullptr) {
            add(&batch, delete_of(key_of(move, copy)), strlen(copy->name), ret_error);
            continue;
        }
        if (key->created != created)
            flush(&batch, ret_error);
        created = key->created;
        const struct span value = move_spool_read(&move->source.spool, &key->value, ret_error);
        add(&batch, put_of(key_of(move, key), value), strlen(key->name) + value.size, ret_error);
        move_progress_show(&move->progress, plan->n_kept + i + 1 - plan->n_deletes,
                           move->source.n_keys, "keys copied");
    }
    flush(&batch, ret_error);
    return ret_error->err;
}

/* ---- leases ---- */

struct attachment {
    const struct move_lease *lease;
    const struct move_key *key;
};

/* In the order of struct etcd_leases. */
static int compare_attachments(const void *one, const void *other)
{
    const struct attachment *a = one, *b = other;

    if (a->lease->ttl_s != b->lease->ttl_s)
        return u64_cmp((uint64_t)b->lease->ttl_s, (uint64_t)a->lease->ttl_s);
    if (a->lease != b->lease)
        return u64_cmp((uint64_t)a->lease->id, (uint64_t)b->lease->id);
    return u64_cmp(a->key->created, b->key->created);
}

/* The keys that have a lease. Free the list with free(). */
static struct attachment *list_attachments(const struct move_snapshot *source, size_t *ret_n)
{
    struct attachment *list = mem_new(source->n_keys + 1, sizeof(*list));
    size_t n = 0;

    for (size_t i = 0; i < source->n_keys; i++)
        if (source->keys[i].lease != 0)
            list[n++] = (struct attachment){move_snapshot_lease(source, source->keys[i].lease),
                                            &source->keys[i]};
    qsort(list, n, sizeof(*list), compare_attachments);
    *ret_n = n;
    return list;
}

static json_t *put_of_attachment(const struct move *move, const struct attachment *attachment)
{
    return json_pack("{s:{s:o, s:o, s:b}}", "request_put", "key", key_of(move, attachment->key),
                     "lease", etcd_link_of_number(attachment->lease->id), "ignore_value", true);
}

static void attach_all(struct move *move, struct etcd_leases *leases, struct command_error *error)
{
    struct batch batch = {.move = move};
    size_t n = 0, next = 0;
    struct attachment *list = list_attachments(&move->source, &n);

    for (size_t i = 0; i < leases->n && error->err == APM_OK; i++) {
        if (i == leases->n_granted) {
            flush(&batch, error);
            etcd_leases_keep(leases, error);
            etcd_leases_grant(leases, min_u64(i + LEASES_AT_ONCE, leases->n), error);
            move_progress_show(&move->progress, leases->n_granted, leases->n, "leases granted");
        }
        for (; next < n && list[next].lease->id == leases->list[i].id; next++) {
            const uint64_t revision = move->target.revision;
            add(&batch, put_of_attachment(move, &list[next]), strlen(list[next].key->name), error);
            if (move->target.revision != revision)
                etcd_leases_keep(leases, error);
        }
    }
    flush(&batch, error);
    free(list);
}

/* ---- the end ---- */

/* Our watchers resume at most at the revision after ours, and would miss what they have not seen.
 */
static uint64_t revision_to_compact(const struct move *move)
{
    return move->source.revision + 2;
}

uint64_t etcd_write_find_compaction(struct move *move, struct command_error *ret_error)
{
    const uint64_t revision = revision_to_compact(move);

    if (move->target.revision < revision)
        return revision;
    json_decref(etcd_link_call(&move->link, "kv/range",
                               json_pack("{s:o, s:o}", "key", etcd_read_mark_key(move), "revision",
                                         etcd_link_of_number((int64_t)revision - 1)),
                               ret_error));
    return etcd_link_excuse(&move->link, ETCD_REFUSAL_COMPACTED, ret_error) ? 0 : revision;
}

static void compact(struct move *move, struct command_error *error)
{
    if (error->err != APM_OK || etcd_write_find_compaction(move, error) == 0)
        return;
    const uint64_t revision = min_u64(revision_to_compact(move), move->target.revision);
    json_decref(etcd_link_call(
        &move->link, "kv/compaction",
        json_pack("{s:o}", "revision", etcd_link_of_number((int64_t)revision)), error));
    if (!etcd_link_excuse(&move->link, ETCD_REFUSAL_COMPACTED, error) &&
        move->link.refusal == ETCD_REFUSAL_PERMISSION)
        command_hint(error, "run `etcdctl compact %llu` as etcd's root, and repeat the command",
                     (unsigned long long)revision);
}

/* All values were compared before. Since then, only a lease's end or a client can have taken keys.
 */
static void check_count(struct move *move, struct command_error *error)
{
    unsigned long long n = 0;

    for (size_t i = 0; i < move->scope.n; i++) {
        const struct move_range *range = &move->scope.ranges[i];
        json_t *answer = etcd_link_call(
            &move->link, "kv/range",
            json_pack("{s:o, s:o, s:b}", "key",
                      etcd_link_of_bytes(span_of(range->from, range->size)), "range_end",
                      etcd_link_of_bytes(span_of(range->end, range->size)), "count_only", true),
            error);
        n += (uint64_t)etcd_link_number(answer, "count");
        json_decref(answer);
    }
    if (error->err == APM_OK && n != move->source.n_keys + 1) /* with the mark */
        (void)command_fail(error, APM_ERR_FAILED,
                           "etcd has %llu keys in place of %zu: a lease has ended there, or "
                           "something else writes to it",
                           (unsigned long long)minus_u64(n, 1), move->source.n_keys);
}

enum apm_err etcd_write_finish(struct move *move, uint64_t *ret_left_ms,
                               struct command_error *ret_error)
{
    struct etcd_leases leases = etcd_leases_of(move);

    transact(move, json_pack("{s:[o]}", "success", put_of_mark(move)), ret_error);
    compact(move, ret_error);
    attach_all(move, &leases, ret_error);
    etcd_leases_top_up(&leases, ret_error);
    check_count(move, ret_error);
    transact(move, json_pack("{s:[o]}", "success", delete_of(etcd_read_mark_key(move))), ret_error);
    const bool is_unmarked = ret_error->err == APM_OK;
    const uint64_t left_ms = etcd_leases_left_ms(&leases, ret_error);
    if (is_unmarked && ret_error->err != APM_OK) /* so that a repeat continues */
        transact(move, json_pack("{s:[o]}", "success", put_of_mark(move)),
                 &(struct command_error){0});
    if (ret_error->err == APM_OK)
        *ret_left_ms = left_ms;
    free(leases.list);
    return ret_error->err;
}

/* ---- obstacles ---- */

/* etcd checks both branches of a transaction, and this one never takes the first. */
static void try_out(struct move *move, json_t *operations, struct command_error *error)
{
    json_decref(etcd_link_call(&move->link, "kv/txn",
                               json_pack("{s:[{s:o, s:s, s:s, s:s}], s:o}", "compare", "key",
                                         etcd_read_mark_key(move), "target", "VERSION", "result",
                                         "LESS", "version", "0", "success", operations),
                               error));
}

static void check_rights(struct move *move, const struct move_range *range,
                         struct command_error *error)
{
    try_out(move,
            json_pack("[{s:{s:o, s:o}}]", "request_delete_range", "key",
                      etcd_link_of_bytes(span_of(range->from, range->size)), "range_end",
                      etcd_link_of_bytes(span_of(range->end, range->size))),
            error);
    if (move->link.refusal != ETCD_REFUSAL_PERMISSION)
        return;
    if (move->scope.is_whole)
        (void)command_fail(error, error->err, "etcd's user may not write all keys");
    else
        (void)command_fail(error, error->err, "etcd's user may not write the keys below '%s'",
                           range->prefix);
    command_hint(error, "grant its role readwrite for them: etcdctl role grant-permission");
}

static void check_largest(struct move *move, struct command_error *error)
{
    const struct move_key *largest = nullptr;

    for (size_t i = 0; i < move->source.n_keys; i++) {
        const struct move_key *key = &move->source.keys[i];
        if (largest == nullptr ||
            strlen(key->name) + key->value.size > strlen(largest->name) + largest->value.size)
            largest = key;
    }
    if (largest == nullptr)
        return;
    uint8_t *zeros = mem_new(largest->value.size + 1, 1);
    try_out(move,
            json_pack("[o, o]", put_of(key_of(move, largest), span_of(zeros, largest->value.size)),
                      put_of_mark(move)),
            error);
    free(zeros);
    if (move->link.refusal == ETCD_REFUSAL_LARGE_REQUEST ||
        move->link.refusal == ETCD_REFUSAL_LARGE_ANSWER) {
        (void)command_fail(error, APM_ERR_TOO_LARGE,
                           "etcd takes no request as large as the key %.200s with its %zu bytes",
                           move_key_text(move, largest->name), largest->value.size);
        command_hint(error, "start etcd with --max-request-bytes=%u", 2 * MIB);
    }
}

static void check_operations(struct move *move, struct command_error *error)
{
    json_t *operations = json_array();

    while (json_array_size(operations) < ETCD_TXN_OPS_MAX)
        (void)json_array_append_new(operations, delete_of(etcd_read_mark_key(move)));
    try_out(move, operations, error);
    if (move->link.refusal == ETCD_REFUSAL_OPERATIONS)
        command_hint(error, "start etcd with at least its default, --max-txn-ops=%u",
                     ETCD_TXN_OPS_MAX);
}

/* A lease that etcd has already is taken over, which needs the rights for all of its keys. */
static void check_lease(struct move *move, const struct move_lease *lease,
                        struct command_error *error)
{
    json_decref(etcd_link_call(
        &move->link, "lease/timetolive",
        json_pack("{s:o, s:b}", "ID", etcd_link_of_number(lease->id), "keys", true), error));
    if (etcd_link_excuse(&move->link, ETCD_REFUSAL_LARGE_ANSWER, error) ||
        move->link.refusal != ETCD_REFUSAL_PERMISSION)
        return;
    (void)command_fail(error, error->err,
                       "etcd has the lease %llx already, with keys that its user may not use",
                       (unsigned long long)lease->id);
    command_hint(error, "export as a user with the rights for those keys, or revoke it in etcd");
}

static void check_space(struct move *move, struct command_error *error)
{
    const unsigned long long n_free = etcd_link_free_bytes(&move->link);
    const unsigned long long all = move->source.n_bytes + STORED_KEY_BYTES * move->source.n_keys;
    unsigned long long needed = 0;

    for (size_t i = move->plan.n_deletes; i < move->plan.n_steps; i++) {
        const struct move_key *key = move->plan.steps[i].key;
        needed += strlen(move_key_text(move, key->name)) + key->value.size + STORED_KEY_BYTES;
    }
    if (needed <= n_free)
        return;
    (void)command_fail(error, APM_ERR_REJECTED,
                       "the keys need at least %llu bytes in etcd, whose quota leaves %llu", needed,
                       n_free);
    command_hint(error, "raise etcd's --quota-backend-bytes by %llu", ADVISED_SPACE_FACTOR * all);
}

void etcd_write_check(struct move *move)
{
    struct command_error found = {0};
    bool may_write = true;

    for (size_t i = 0; i < move->scope.n; i++) {
        check_rights(move, &move->scope.ranges[i], &found);
        may_write = may_write && found.err == APM_OK;
        move_add_obstacle(move, &found);
    }
    if (may_write) {
        check_largest(move, &found);
        move_add_obstacle(move, &found);
        check_operations(move, &found);
        move_add_obstacle(move, &found);
    }
    for (size_t i = 0; i < move->target.n_leases; i++) {
        if (move_snapshot_lease(&move->source, move->target.leases[i].id) != nullptr)
            check_lease(move, &move->target.leases[i], &found);
        move_add_obstacle(move, &found);
    }
    check_space(move, &found);
    move_add_obstacle(move, &found);
}
