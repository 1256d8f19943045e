/*
 * compare - asks authority/ about its state, and compares the answers with the model.
 *
 * Each comparison returns a description of the first difference, or nullptr.
 */
#ifndef APM2_ORACLE_COMPARE_H
#define APM2_ORACLE_COMPARE_H

#include "services/consensus/authority/block/execute.h"
#include "services/consensus/authority/query/object_query.h"
#include "tests/oracle/model/model.h"

/* Returns from the calling function if the comparison has found a difference. */
#define EXPECT_SAME(comparison)                                                                    \
    do {                                                                                           \
        const char *found_difference = (comparison);                                               \
        if (found_difference != nullptr)                                                           \
            return found_difference;                                                               \
    } while (0)
/* The same for two numbers about the thing with this name. */
#define EXPECT_EQUAL(name, product, model)                                                         \
    EXPECT_SAME(compare_numbers(name, #product, product, model))

const char *compare_numbers(struct span name, const char *what, uint64_t product, uint64_t model);

/* Leases, capabilities, actors, queues and types. It fits `compare` of a model_block, with the
 * authority as its context. */
const char *compare_state(const struct model *model, const void *context);
/* It fits `stores` of a model_block in the same way. */
bool compare_stores(const struct model *model, const struct model_capability *capability,
                    const void *context);
const char *compare_types(const struct model *model, const struct authority *authority,
                          uint32_t space);
/* The authors and voters of objects, and the parties of past events. */
const char *compare_parties(const struct model *model, const struct authority *authority);
/* What proofs say about the votes on each object. */
const char *compare_requests(const struct model *model, const struct authority *authority);

/* In these two, the model may be that of an earlier block. Then only facts are compared. */
struct row_question {
    enum row_table table;
    uint32_t space;
    struct span prefix;
    bool is_past;
};
const char *compare_rows(const struct model *model, const struct authority *authority,
                         struct row_question question);
/* The height of the search is taken from the model. */
const char *compare_objects(const struct model *model, const struct authority *authority,
                            struct object_search search);

#endif
