/*
 * etcd_op - a request to the key-value store, as a tree of operations.
 *
 * Pure. A range, a put and a delete are leaves. A transaction has compares and two branches. The
 * members named `taken` belong to etcd_plan, which notes there what it has decided.
 */
#ifndef APM2_GATEWAY_ETCD_OP_H
#define APM2_GATEWAY_ETCD_OP_H

#include "common/pure/etcd/key_space.h"
#include "services/libapm2/apm2_command.h"

/* The values of these four enums are etcd's. */
enum etcd_relation { ETCD_EQUAL, ETCD_GREATER, ETCD_LESS, ETCD_NOT_EQUAL };
enum etcd_target { ETCD_VERSION, ETCD_CREATE, ETCD_MOD, ETCD_VALUE, ETCD_LEASE };
enum etcd_order { ETCD_ORDER_NONE, ETCD_ASCEND, ETCD_DESCEND };
enum etcd_sort { ETCD_BY_KEY, ETCD_BY_VERSION, ETCD_BY_CREATE, ETCD_BY_MOD, ETCD_BY_VALUE };

struct etcd_compare {
    struct etcd_range range;
    enum etcd_relation relation;
    enum etcd_target target;
    int64_t number;
    struct span value;
};

/* 0 stands for an option that was not given. */
struct etcd_get {
    int64_t limit, revision;
    int64_t min_mod, max_mod, min_create, max_create;
    enum etcd_order order;
    enum etcd_sort sort;
    bool is_keys_only, is_count_only, is_serializable;
};

struct etcd_put {
    struct span value;
    const char *lease; /* its resource; nullptr: none */
    bool keeps_value, keeps_lease;
};

struct etcd_branch {
    struct etcd_op *ops;
    size_t n;
};

struct etcd_txn {
    struct etcd_compare *compares;
    size_t n_compares;
    struct etcd_branch success, failure;
};

enum etcd_op_kind { ETCD_OP_GET, ETCD_OP_PUT, ETCD_OP_DELETE, ETCD_OP_TXN };

struct etcd_op {
    enum etcd_op_kind kind;
    struct etcd_range range; /* of a leaf; ETCD_RANGE_ONE for a put */
    struct key_form form;    /* of the keys in a leaf's answer */
    bool is_open_ended;      /* the range was given as "all keys from this one on" */
    bool wants_previous;     /* of a put or a delete */
    struct etcd_get get;
    struct etcd_put put;
    struct etcd_txn txn;

    struct {
        const struct etcd_read *read; /* nullptr: a blind put, or a transaction */
        uint32_t n_before, n_after;   /* changes of the request, before and after this one's */
        bool has_succeeded;
    } taken;
};

/* Whether etcd refuses the request because one run of it could put a key twice, or put and delete
 * it. etcd overlooks open-ended deletes, and deletes in a later sibling of a nested transaction. */
bool etcd_op_has_duplicate(const struct etcd_op *op);

/* As in etcd, a transaction is serializable if all its operations are serializable ranges. */
bool etcd_op_is_serializable(const struct etcd_op *op);

/* Whether either branch has a put or a delete. */
bool etcd_op_may_write(const struct etcd_op *op);

/* `object` is nullptr if the key does not exist. `prefix` is that of the caller's leases. */
bool etcd_compare_holds(const struct etcd_compare *compare, const struct apm2_object *object,
                        const char *prefix);

#endif
