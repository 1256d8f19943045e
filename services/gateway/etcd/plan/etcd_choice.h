/*
 * etcd_choice - chooses how a range, put, delete or transaction is evaluated.
 *
 * Pure. There are three ways:
 *
 *   whole        The validators evaluate the request, so a busy key never makes it fail. Its answer
 *                follows from the mirror at the revision before the write.
 *   on mirror    The gateway evaluates it on the mirror, and writes on the condition that what it
 *                has read is still so. All reads go this way.
 *   fetched      The same without a mirror, on keys that are read from the validators.
 *
 * Planning costs time, so the choice asks for each trial only when it needs the result.
 */
#ifndef APM2_ETCD_CHOICE_H
#define APM2_ETCD_CHOICE_H

enum etcd_trial {
    ETCD_UNTRIED,
    ETCD_TRIAL_ANSWERS, /* with a result or an error, and changes nothing */
    ETCD_TRIAL_WRITES,
    ETCD_TRIAL_UNFIT, /* this way cannot express the request */
};

struct etcd_facts {
    bool has_mirror;
    bool is_loading;   /* the mirror, or its history */
    bool needs_more;   /* the request was refused for the lack of what is being loaded */
    bool is_synced;    /* the mirror has all that was written before the request */
    bool may_be_stale; /* it is a serializable read, and the cluster has no leader */
    bool reads_first;  /* it is a range, or names a revision, which may have been compacted */
    bool is_first_attempt;
    enum etcd_trial whole, on_mirror;
    bool reorders; /* evaluated whole, its changes would reach watchers in another order */
};

enum etcd_step {
    ETCD_STEP_TRY_WHOLE, /* then choose again, as after the next three */
    ETCD_STEP_TRY_ON_MIRROR,
    ETCD_STEP_SYNC,
    ETCD_STEP_AWAIT_LOAD,
    ETCD_STEP_FETCH,
    ETCD_STEP_WRITE_WHOLE,
    ETCD_STEP_WRITE_ON_MIRROR,
    ETCD_STEP_ANSWER, /* as the last trial says */
};

enum etcd_step etcd_choose(const struct etcd_facts *facts);

#endif
