#include "services/gateway/etcd/steps/etcd_sweep.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"

/* A quarter of what one write may delete, which leaves room for long names and for new keys. */
#define PART_KEYS (OBJECT_RANGE_MAX / 4)

bool etcd_sweep_can_help(const struct etcd_run *run, const struct etcd_error *error)
{
    return (error->kind == ETCD_UNIMPLEMENTED || error->kind == ETCD_ANSWER_TOO_LARGE) &&
           run->op != nullptr && run->op->kind == ETCD_OP_DELETE &&
           run->op->range.kind == ETCD_RANGE_MANY && run->written == 0 && !run->plan.is_small;
}

static void list_part(void *state)
{
    struct etcd_sweep *sweep = state;

    etcd_request_extend(sweep->request);
    etcd_run_start(sweep->run, sweep->request, &sweep->list, sweep->run->done);
}

static void delete_part(void *state)
{
    struct etcd_sweep *sweep = state;

    etcd_run_start(sweep->run, sweep->request, &sweep->part, sweep->run->done);
}

/* The timer lets the loop serve others between two steps. */
static void go_on(struct etcd_sweep *sweep, void (*step)(void *state))
{
    timer_start(&sweep->turn, sweep->request->caller, 0, step, sweep);
}

void etcd_sweep_start(struct etcd_sweep *sweep, struct etcd_run *run,
                      const Etcd__DeleteRequest *asked)
{
    *sweep = (struct etcd_sweep){.run = run,
                                 .request = run->request,
                                 .asked = asked,
                                 .list = ETCD__RANGE_REQUEST__INIT,
                                 .part = *asked,
                                 .sum = ETCD__DELETE_RESPONSE__INIT};
    sweep->previous_bytes_max = etcd_request_answer_max(run->request);
    sweep->list.key = asked->key;
    sweep->list.range_end = asked->range_end;
    sweep->list.limit = PART_KEYS + 1;
    sweep->list.keys_only = true;
    sweep->request->is_one_run = false;
    go_on(sweep, list_part);
}

void etcd_sweep_release(struct etcd_sweep *sweep)
{
    timer_cancel(&sweep->turn);
    free((void *)sweep->sum.prev_kvs);
}

static void fail(struct etcd_sweep *sweep, const struct etcd_error *error)
{
    struct etcd_error told = *error;

    /* Every other error would tell the client that nothing has changed. */
    if (sweep->sum.deleted > 0)
        (void)etcd_error_explain(&told, error->kind == ETCD_DENIED ? ETCD_DENIED : ETCD_UNDECIDED,
                                 "the first %" PRId64
                                 " keys of the range are deleted, and then: %.300s",
                                 sweep->sum.deleted, etcd_error_text(error).text);
    etcd_request_fail(sweep->request, &told);
}

static ProtobufCBinaryData keep(struct etcd_sweep *sweep, ProtobufCBinaryData bytes)
{
    return etcd_bytes(etcd_arena_copy(&sweep->request->arena, bytes.data, bytes.len), bytes.len);
}

/* The last listed key begins the part after this one. */
static void on_listed(struct etcd_sweep *sweep, const Etcd__RangeResponse *found)
{
    sweep->is_last = found->n_kvs < (size_t)sweep->list.limit;
    sweep->part.key = sweep->list.key;
    sweep->part.range_end =
        sweep->is_last ? sweep->asked->range_end : keep(sweep, found->kvs[found->n_kvs - 1]->key);
    if (sweep->is_last || !span_eq(etcd_span(sweep->part.range_end), etcd_span(sweep->part.key)))
        go_on(sweep, delete_part);
    else
        fail(sweep, &(struct etcd_error){ETCD_UNIMPLEMENTED,
                                         "the range has too many objects whose names are no keys; "
                                         "remove them with `apm2 object delete`"});
}

static bool has_room_for_previous(const struct etcd_sweep *sweep)
{
    return sweep->n_previous_bytes <= sweep->previous_bytes_max;
}

static void keep_previous(struct etcd_sweep *sweep, const Etcd__DeleteResponse *deleted)
{
    Etcd__DeleteResponse *sum = &sweep->sum;

    if (deleted->n_prev_kvs == 0 || !has_room_for_previous(sweep))
        return;
    sum->prev_kvs = mem_resize((void *)sum->prev_kvs,
                               (sum->n_prev_kvs + deleted->n_prev_kvs) * sizeof(Etcd__KeyValue *));
    for (size_t i = 0; i < deleted->n_prev_kvs; i++) {
        Etcd__KeyValue *kv =
            etcd_arena_copy(&sweep->request->arena, deleted->prev_kvs[i], sizeof(*kv));
        kv->key = keep(sweep, kv->key);
        kv->value = keep(sweep, kv->value);
        sweep->n_previous_bytes += kv->key.len + kv->value.len;
        sum->prev_kvs[sum->n_prev_kvs++] = kv;
    }
}

static void on_deleted(struct etcd_sweep *sweep, const struct etcd_result *result)
{
    const Etcd__DeleteResponse *deleted = result->response;

    sweep->sum.deleted += deleted->deleted;
    keep_previous(sweep, deleted);
    sweep->list.key = sweep->part.range_end;
    sweep->request->has_written = sweep->sum.deleted > 0;
    if (!sweep->is_last)
        go_on(sweep, list_part);
    else if (has_room_for_previous(sweep))
        etcd_request_answer(sweep->request, &sweep->sum, result->revision);
    else
        fail(sweep, &(struct etcd_error){.kind = ETCD_ANSWER_TOO_LARGE});
}

void etcd_sweep_take(struct etcd_sweep *sweep, const struct etcd_result *result)
{
    if (result->error == nullptr && sweep->run->op->kind == ETCD_OP_GET) {
        on_listed(sweep, result->response);
    } else if (result->error == nullptr) {
        on_deleted(sweep, result);
    } else if (etcd_sweep_can_help(sweep->run, result->error) && sweep->list.limit > 2) {
        sweep->list.limit = sweep->list.limit / 2 + 1;
        go_on(sweep, list_part);
    } else {
        fail(sweep, result->error);
    }
}
