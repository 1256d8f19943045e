/*
 * edge_cases - signatures on which implementations of Ed25519 differ, with the verdicts of
 * MESSAGE 4. For each invalid one there is a way to relax the rule that makes it valid.
 *
 * Cases with the same key are adjacent, so that a test builds each table once.
 */
#ifndef APM2_EDGE_CASES_H
#define APM2_EDGE_CASES_H

#include "common/pure/base/ids.h"

struct edge_case {
    const char *name;
    bool is_valid;
    struct key key;
    struct span message;
    struct sig sig;
};

size_t edge_cases_count(void);
struct edge_case edge_case_at(size_t i);

#endif
