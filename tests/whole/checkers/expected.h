/*
 * expected - a state of the model, in the JSON members that the manual gives for each kind of
 * answer.
 */
#ifndef APM2_WHOLE_EXPECTED_H
#define APM2_WHOLE_EXPECTED_H

#include <jansson.h>

#include "tests/oracle/model/model.h"

enum subject {
    OF_LEASE = ROWS_LEASES,
    OF_CAPABILITY = ROWS_CAPABILITIES,
    OF_ACTOR = ROWS_ACTORS,
    OF_OBJECT,
    OF_READ_OBJECT,
    OF_PROVEN_OBJECT,
    OF_APPROVAL,
    OF_NAMESPACE,
    OF_PARAMETERS, /* one row, whose name is empty */
};

struct selection {
    enum subject subject;
    uint32_t space;
    const char *name;
    bool is_prefix;
};

bool selection_has(const struct selection *selection, struct span name);

/* The selected rows by name. They have only facts, and a lease its times under "details". */
json_t *expected_rows(const struct model *model, const struct selection *selection);
/* A row of OF_OBJECT. */
json_t *object_row(const struct object_fact *fact);

#endif
