#include "services/gateway/etcd/plan/etcd_response.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/gateway/etcd/plan/etcd_rows.h"

/* What any leaf returns, in the form of a range's response. */
static Etcd__RangeResponse select_rows(struct etcd_response *response, const struct etcd_op *op)
{
    Etcd__RangeResponse found = ETCD__RANGE_RESPONSE__INIT;
    UNCLEARED struct etcd_rows rows;

    if (op->taken.read == nullptr)
        return found;
    if (op->taken.read->n > response->rows_max) {
        etcd_arena_fail(response->arena, ETCD_ANSWER_TOO_LARGE);
        return found;
    }
    response->rows_max -= op->taken.read->n;
    rows.list = mem_resize(nullptr, (op->taken.read->n + response->plan->n_changes + 1) *
                                        sizeof(struct apm2_object *));
    etcd_rows_select(response->plan, op, response->revision, &rows);
    found.count = (int64_t)rows.count;
    found.more = rows.has_more;
    found.n_kvs = op->kind == ETCD_OP_GET || op->wants_previous ? rows.n : 0;
    found.kvs = etcd_arena_new(response->arena, found.n_kvs, sizeof(Etcd__KeyValue *));
    Etcd__KeyValue *kvs = etcd_arena_new(response->arena, found.n_kvs, sizeof(*kvs));
    for (size_t i = 0; i < found.n_kvs; i++) {
        kvs[i] = etcd_message_kv(response->arena, &op->form, rows.list[i]);
        kvs[i].value.len = op->get.is_keys_only ? 0 : kvs[i].value.len;
        found.kvs[i] = &kvs[i];
    }
    free((void *)rows.list);
    return found;
}

static void *respond(struct etcd_response *response, const struct etcd_op *op,
                     Etcd__ResponseOp *out);

static Etcd__TxnResponse *respond_to_txn(struct etcd_response *response, const struct etcd_op *op)
{
    const struct etcd_branch *branch =
        op->taken.has_succeeded ? &op->txn.success : &op->txn.failure;
    Etcd__TxnResponse *txn = etcd_message_new(response->arena, &etcd__txn_response__descriptor);

    txn->header = etcd_message_new(response->arena, &etcd__response_header__descriptor);
    txn->succeeded = op->taken.has_succeeded;
    txn->n_responses = branch->n;
    txn->responses = etcd_arena_new(response->arena, branch->n, sizeof(Etcd__ResponseOp *));
    for (size_t i = 0; i < branch->n; i++) {
        txn->responses[i] = etcd_message_new(response->arena, &etcd__response_op__descriptor);
        (void)respond(response, &branch->ops[i], txn->responses[i]);
    }
    return txn;
}

/* Sets one member of `out`, and returns that. Operations before the request's first change stand at
 * the revision before its write. */
static void *respond(struct etcd_response *response, const struct etcd_op *op,
                     Etcd__ResponseOp *out)
{
    if (op->kind == ETCD_OP_TXN)
        return out->response_txn = respond_to_txn(response, op);
    Etcd__RangeResponse found = select_rows(response, op);
    found.header = etcd_message_new(response->arena, &etcd__response_header__descriptor);
    etcd_header_set_revision(found.header, response->revision - (response->plan->n_changes > 0 &&
                                                                 op->taken.n_after == 0));
    if (op->kind == ETCD_OP_GET)
        return out->response_range = etcd_arena_copy(response->arena, &found, sizeof(found));
    if (op->kind == ETCD_OP_PUT) {
        Etcd__PutResponse *put = etcd_message_new(response->arena, &etcd__put_response__descriptor);
        put->header = found.header;
        put->prev_kv = found.n_kvs > 0 ? found.kvs[0] : nullptr;
        return out->response_put = put;
    }
    Etcd__DeleteResponse *deleted =
        etcd_message_new(response->arena, &etcd__delete_response__descriptor);
    deleted->header = found.header;
    deleted->deleted = found.count;
    deleted->n_prev_kvs = found.n_kvs;
    deleted->prev_kvs = found.kvs;
    return out->response_delete_range = deleted;
}

void *etcd_response_make(struct etcd_response *response, const struct etcd_op *request)
{
    Etcd__ResponseOp unused = ETCD__RESPONSE_OP__INIT;

    return respond(response, request, &unused);
}
