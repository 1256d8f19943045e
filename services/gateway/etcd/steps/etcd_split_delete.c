/* Deletes a large range in parts. One struct etcd_run alternately executes a get, which finds the
 * end of the next part, and a delete of that part. */
#include "services/gateway/etcd/steps/etcd_split_delete.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"

/* A quarter of what one write may delete, which leaves room for long names and for new keys. */
#define PART_KEYS (OBJECT_RANGE_MAX / 4)

bool etcd_split_delete_can_help(const struct etcd_run *run, const struct etcd_error *error)
{
    return (error->kind == ETCD_UNIMPLEMENTED || error->kind == ETCD_ANSWER_TOO_LARGE) &&
           run->op != nullptr && run->op->kind == ETCD_OP_DELETE &&
           run->op->range.kind == ETCD_RANGE_MANY && run->written == 0;
}

static void list_part(void *state)
{
    struct etcd_split_delete *split = state;

    etcd_request_extend(split->request); /* each part gets the whole timeout */
    etcd_run_start(split->run, split->request, &split->list, split->run->done);
}

static void delete_part(void *state)
{
    struct etcd_split_delete *split = state;

    etcd_run_start(split->run, split->request, &split->part, split->run->done);
}

/* The timer lets the event loop serve other requests between two steps. */
static void schedule(struct etcd_split_delete *split, void (*step)(void *state))
{
    timer_start(&split->timer, split->request->caller, 0, step, split);
}

void etcd_split_delete_start(struct etcd_split_delete *split, struct etcd_run *run,
                             const Etcd__DeleteRequest *asked)
{
    *split = (struct etcd_split_delete){.run = run,
                                        .request = run->request,
                                        .asked = asked,
                                        .list = ETCD__RANGE_REQUEST__INIT,
                                        .part = *asked,
                                        .sum = ETCD__DELETE_RESPONSE__INIT};
    split->previous_bytes_max = etcd_request_answer_max(run->request);
    split->list.key = asked->key;
    split->list.range_end = asked->range_end;
    split->list.limit = PART_KEYS + 1;
    split->list.keys_only = true;
    split->request->is_one_run = false; /* forbids a redirect, since some parts may be deleted */
    schedule(split, list_part);
}

void etcd_split_delete_release(struct etcd_split_delete *split)
{
    timer_cancel(&split->timer);
    free((void *)split->sum.prev_kvs);
}

static void fail(struct etcd_split_delete *split, const struct etcd_error *error)
{
    struct etcd_error told = *error;

    /* Once keys are deleted, the error says how many, and becomes ETCD_UNDECIDED, because most
     * other kinds tell a client that nothing has changed. Only ETCD_DENIED keeps its kind. */
    if (split->sum.deleted > 0)
        (void)etcd_error_explain(&told, error->kind == ETCD_DENIED ? ETCD_DENIED : ETCD_UNDECIDED,
                                 "the first %" PRId64
                                 " keys of the range are deleted, and then: %.300s",
                                 split->sum.deleted, etcd_error_text(error).text);
    etcd_request_fail(split->request, &told);
}

static ProtobufCBinaryData copy_to_arena(struct etcd_split_delete *split, ProtobufCBinaryData bytes)
{
    return etcd_bytes(etcd_arena_copy(&split->request->arena, bytes.data, bytes.len), bytes.len);
}

/* Sets the bounds of the next part. A full list's last key is the exclusive end of this part, and
 * the start of the next one. A shorter list makes this the last part. */
static void on_listed(struct etcd_split_delete *split, const Etcd__RangeResponse *found)
{
    split->is_last = found->n_kvs < (size_t)split->list.limit;
    split->part.key = split->list.key;
    split->part.range_end = split->is_last
                                ? split->asked->range_end
                                : copy_to_arena(split, found->kvs[found->n_kvs - 1]->key);
    /* A part that ends at its own start would make no progress. That happens only with objects that
     * were written outside the etcd API, whose names are not the exact encoding of a key. */
    if (split->is_last || !span_eq(etcd_span(split->part.range_end), etcd_span(split->part.key)))
        schedule(split, delete_part);
    else
        fail(split, &(struct etcd_error){ETCD_UNIMPLEMENTED,
                                         "the range has too many objects whose names are no keys; "
                                         "remove them with `apm2 object delete`"});
}

static bool has_room_for_previous(const struct etcd_split_delete *split)
{
    return split->n_previous_bytes <= split->previous_bytes_max;
}

/* Adds a part's previous values to the answer, until their size exceeds the limit. The delete then
 * still goes on to the end of the range, where on_deleted reports the error. */
static void keep_previous(struct etcd_split_delete *split, const Etcd__DeleteResponse *deleted)
{
    Etcd__DeleteResponse *sum = &split->sum;

    if (deleted->n_prev_kvs == 0 || !has_room_for_previous(split))
        return;
    sum->prev_kvs = mem_resize((void *)sum->prev_kvs,
                               (sum->n_prev_kvs + deleted->n_prev_kvs) * sizeof(Etcd__KeyValue *));
    for (size_t i = 0; i < deleted->n_prev_kvs; i++) {
        Etcd__KeyValue *kv =
            etcd_arena_copy(&split->request->arena, deleted->prev_kvs[i], sizeof(*kv));
        kv->key = copy_to_arena(split, kv->key);
        kv->value = copy_to_arena(split, kv->value);
        split->n_previous_bytes += kv->key.len + kv->value.len;
        sum->prev_kvs[sum->n_prev_kvs++] = kv;
    }
}

static void on_deleted(struct etcd_split_delete *split, const struct etcd_result *result)
{
    const Etcd__DeleteResponse *deleted = result->response;

    split->sum.deleted += deleted->deleted;
    keep_previous(split, deleted);
    split->list.key = split->part.range_end;
    split->request->has_written = split->sum.deleted > 0;
    if (!split->is_last)
        schedule(split, list_part);
    else if (has_room_for_previous(split))
        etcd_request_answer(split->request, &split->sum, result->revision);
    else
        fail(split, &(struct etcd_error){.kind = ETCD_ANSWER_TOO_LARGE});
}

void etcd_split_delete_take(struct etcd_split_delete *split, const struct etcd_result *result)
{
    if (result->error == nullptr && split->run->op->kind == ETCD_OP_GET) {
        on_listed(split, result->response);
    } else if (result->error == nullptr) {
        on_deleted(split, result);
    } else if (etcd_split_delete_can_help(split->run, result->error) && split->list.limit > 2) {
        /* Halve the part. The limit is one more than the keys of a part, so 2 is the smallest. */
        split->list.limit = split->list.limit / 2 + 1;
        schedule(split, list_part);
    } else {
        fail(split, result->error);
    }
}
