/* A range has to lie wholly within the rights, and a transaction needs them for both branches. */
#include "tests/whole/etcd/guest.h"

static bool is_within(ProtobufCBinaryData key, ProtobufCBinaryData end, const char *bound)
{
    return span_is_between(span_of_bytes(key), span_of_text(GUEST_WRITES), span_of_text(bound)) &&
           !key_is_in(bytes_of(bound), key, end);
}

bool guest_may_read(ProtobufCBinaryData key, ProtobufCBinaryData end)
{
    return is_within(key, end, "k/c");
}

static bool may_do(const Etcd__RequestOp *operation)
{
    const void *kinds[] = {operation->request_range, operation->request_put,
                           operation->request_delete_range, operation->request_txn};

    for (size_t i = 0; i < N_ELEMENTS(kinds); i++)
        if (kinds[i] != nullptr && !guest_may_ask(kinds[i]))
            return false;
    return true;
}

static bool may_transact(const Etcd__TxnRequest *txn)
{
    bool may = true;

    for (size_t i = 0; i < txn->n_compare; i++)
        may &= guest_may_read(txn->compare[i]->key, txn->compare[i]->range_end);
    for (size_t i = 0; i < txn->n_success; i++)
        may &= may_do(txn->success[i]);
    for (size_t i = 0; i < txn->n_failure; i++)
        may &= may_do(txn->failure[i]);
    return may;
}

bool guest_may_ask(const void *request)
{
    const ProtobufCMessageDescriptor *type = ((const ProtobufCMessage *)request)->descriptor;
    const Etcd__RangeRequest *range = request;
    const Etcd__PutRequest *put = request;
    const Etcd__DeleteRequest *removal = request;

    if (type == TYPE_OF(range_request))
        return guest_may_read(range->key, range->range_end);
    if (type == TYPE_OF(put_request))
        return span_begins(span_of_bytes(put->key), span_of_text(GUEST_WRITES));
    if (type == TYPE_OF(delete_request))
        return is_within(removal->key, removal->range_end, GUEST_READS);
    return type == TYPE_OF(txn_request) && may_transact(request);
}
