/*
 * object_change - writes objects: a transaction, a step of a type, or the deletion of a prefix.
 */
#ifndef APM2_CLI_OBJECT_CHANGE_H
#define APM2_CLI_OBJECT_CHANGE_H

#include "services/cli/ops/submit/submit_event.h"

/* The conditions of a write: the revision that the object has, and a lease that is in force. */
struct write_terms {
    bool has_condition;
    uint64_t if_revision;
    const char *lease;
    bool has_lease_id;
    uint8_t lease_id[APM2_HASH_BYTES];
};

/* If the terms name no lease id, write_terms_complete fills in these bytes. */
static inline const uint8_t *write_terms_lease_id(const struct write_terms *terms)
{
    return terms->lease != nullptr ? terms->lease_id : nullptr;
}

/* A lease without an id means the caller's own grant, which this finds: the lease in force may be a
 * successor's by now. */
[[nodiscard]] enum apm_err write_terms_complete(const struct submitter *submitter,
                                                struct write_terms *terms,
                                                struct command_error *error);

/* These two fill in the size, the namespace, the timeout and the request id. */
[[nodiscard]] enum apm_err submit_change(struct submitter *submitter,
                                         struct apm2_transaction transaction,
                                         struct command_error *ret_error);
[[nodiscard]] enum apm_err submit_step(struct submitter *submitter, struct apm2_step step,
                                       const struct write_terms *terms,
                                       struct command_error *ret_error);

struct deletion {
    bool has_begun; /* the objects were listed, and the listener has consented */
    size_t n_listed, n_deleted;
};
/* Deletes the objects below the prefix, as they were when it listed them. The result holds also
 * after a failure. */
[[nodiscard]] enum apm_err submit_deletion(struct submitter *submitter, const char *prefix,
                                           struct deletion *ret_deletion,
                                           struct command_error *ret_error);

#endif
