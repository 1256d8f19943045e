/*
 * parameter - the parameters of genesis that may change while the cluster runs, and the version of
 * the rules that blocks follow (EPOCH 8).
 *
 * Pure. limit.h has those that may only rise. The others are fixed: they size memory that is laid
 * out at a start, or voters check them in blocks whose parents they have not executed yet.
 */
#ifndef APM2_PARAMETER_H
#define APM2_PARAMETER_H

#include "common/pure/base/ids.h"

/* X(name, lowest, highest), as GENESIS_PARAMETERS has them. */
#define CHANGEABLE_PARAMETERS(X) X(reads_open, 0, 1)

/* Above all that there will ever be. It only rises. */
#define RULES_PARAMETER(X) X(rules_version, 1, 999999)

#define PARAMETER_FIELD(name, lowest, highest) uint64_t name;
struct changeable_parameters {
    CHANGEABLE_PARAMETERS(PARAMETER_FIELD)
    RULES_PARAMETER(PARAMETER_FIELD)
};
#undef PARAMETER_FIELD

/* False: not a plain decimal number of at most 14 digits. */
bool parameter_number(struct span text, uint64_t *ret_number);

/* "NAME=N", as in "reads_open=0". False, and nothing changes: no such parameter, or no such value.
 */
bool parameter_assign(struct changeable_parameters *parameters, struct span assignment);

/* How observations in a namespace are stamped: by hybrid clocks, which follow one another, or by
 * each node's own wall clock. */
struct clock_choice {
    struct span space;
    bool is_wall;
};

/* "clock.NAMESPACE=hlc" or "=wall". False: neither. */
bool parameter_clock(struct span assignment, struct clock_choice *ret_choice);

/* What a key that holds a capability in a namespace can read there. Commands, answers and a
 * consortium's file use the same two words. */
#define READS_BY_PREFIX "prefix"
#define READS_OF_ALL "all"

struct reads_choice {
    struct span space;
    bool is_by_prefix;
};

/* "reads.NAMESPACE=prefix" or "=all". False: neither. */
bool parameter_reads(struct span assignment, struct reads_choice *ret_choice);

/* Is it "reads.NAMESPACE=all" or "reads_open=1"? From RULES_CLOSED_READS on both are refused. */
bool parameter_opens_reads(struct span assignment);
#define PARAMETER_CLOSED_TEXT                                                                      \
    "a key reads only what it was granted; to let one read more, grant it the right gateway/read"

/* The assignment that brings block time back to the validators' clocks (CLOCK 6). */
#define PARAMETER_REWIND "clock=resume"
bool parameter_is_rewind(struct span assignment);

/* The assignment that raises all revisions and tokens to about 2^51, unless they are there. */
#define PARAMETER_RAISE_REVISIONS "revisions=raise"
bool parameter_raises_revisions(struct span assignment);

/* "revisions=N" makes them count on from N. Returns N, or 0 for any other assignment. */
#define PARAMETER_REVISIONS_PREFIX "revisions="
#define PARAMETER_REVISIONS_MAX UINT64_C(99999999999999)
uint64_t parameter_revisions(struct span assignment);

/* The version that it names; 0: it is about something else. */
uint64_t parameter_rules(struct span assignment);

#endif
