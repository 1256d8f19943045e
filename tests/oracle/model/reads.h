/* Who may read what: "Reads by prefix" in docs/reference/capability-rules.md. */
#ifndef APM2_MODEL_READS_H
#define APM2_MODEL_READS_H

#include "tests/oracle/model/model.h"

enum model_read_kind {
    READS_EVERYTHING,
    READS_CLUSTER,    /* its parameters */
    READS_ACTIVITY,   /* the number and times of records */
    READS_CONSORTIUM, /* the room that observations use */
    READS_NAME,       /* `name`, or all that begins with it */
    READS_RANGE,      /* from `name` to below `to` */
    READS_LEASE,      /* on `name` */
    READS_TYPE,       /* at the prefix `name` */
    READS_CAPABILITY, /* with the id `name` */
    READS_KEY,        /* the name and member of `other` */
    READS_ROOM,       /* of `other` */
    READS_REFUSAL,    /* of the reader's event about `parts` */
    READS_RECORD,     /* of an event about `parts`, which `other` has signed */
    READ_KINDS
};

struct model_read {
    enum model_read_kind kind;
    struct key reader;
    uint32_t space; /* may be MODEL_NONE */
    struct span name, to;
    struct key other;
    bool is_of_t0;                  /* T0 has registered, named or approved it */
    const struct model_read *parts; /* names and ranges */
    uint32_t n_parts;
};

bool model_limits_reads(const struct model *model, uint32_t space);
bool model_may_read(const struct model *model, struct model_read read);

#endif
