/*
 * object_write - what the commands that change objects share: their options, their session, and
 * what they say of the result.
 */
#ifndef APM2_CLI_OBJECT_WRITE_H
#define APM2_CLI_OBJECT_WRITE_H

#include "common/pure/event/outcome.h"
#include "services/cli/line/say.h"
#include "services/cli/submit/submit_session.h"

/* --if-revision, --lease and --lease-id. */
struct write_terms {
    bool has_condition;
    uint64_t if_revision;
    const char *lease;
    bool has_lease_id;
    uint8_t lease_id[APM2_HASH_BYTES];
};

[[nodiscard]] enum apm_err write_terms_read(const struct invocation *invocation,
                                            struct write_terms *ret_terms,
                                            struct command_error *ret_error);

/* Without --lease-id, the functions for whole commands fill in these bytes. */
static inline const uint8_t *write_terms_lease_id(const struct write_terms *terms)
{
    return terms->lease != nullptr ? terms->lease_id : nullptr;
}

struct object_writer {
    const struct invocation *invocation;
    struct submit_session submit;
    struct apm2_session *session;
    uint64_t conflict_exit_code;

    /* Of the last write. */
    struct apm2_receipt receipt;
    uint64_t revision;
    uint8_t code; /* the outcome that rejected it; 0: none did */
    bool has_conflict;
};

/* In place, because the writer points into itself. */
[[nodiscard]] enum apm_err object_writer_open(const struct invocation *invocation,
                                              struct object_writer *writer,
                                              struct command_error *ret_error);
/* Says the error, if there is one. Returns the exit code. */
int object_writer_close(struct object_writer *writer, const struct command_error *error);

/* The writer fills in the size, the namespace, the timeout and the request id. */
[[nodiscard]] enum apm_err object_writer_change(struct object_writer *writer,
                                                struct apm2_transaction transaction,
                                                struct command_error *ret_error);

/* Any built-in event, in --namespace. Consumes the payload. */
[[nodiscard]] enum apm_err object_writer_event(struct object_writer *writer, const char *type,
                                               json_t *payload, struct command_error *ret_error);

/* Whole commands, which print the revision and return the exit code. */
int object_write_transaction(const struct invocation *invocation,
                             const struct apm2_transaction *transaction, struct write_terms *terms);
int object_write_one(const struct invocation *invocation, struct apm2_change change);
int object_write_step(const struct invocation *invocation, struct apm2_step step);

/* Says on stderr that the argument is taken as one object's name, if it looks like a prefix. */
void note_name_like_prefix(const struct invocation *invocation);

#endif
