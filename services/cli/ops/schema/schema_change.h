/*
 * schema_change - registering a version of a type, and an approver's consent to one.
 */
#ifndef APM2_CLI_SCHEMA_CHANGE_H
#define APM2_CLI_SCHEMA_CHANGE_H

#include "common/platform/schema/definition_json.h"
#include "common/platform/schema/schema_row.h"
#include "services/cli/ops/submit/submit_event.h"

struct schema_change {
    struct submitter submitter;
    const char *prefix;
    struct schema_row row;      /* of the version in force; version 0: there is none */
    struct definition *present; /* nullptr then */
    struct definition *wanted;  /* the caller sets it, and the change owns it */
    bool accepts_breaks;        /* the wanted version may be incompatible */
    bool is_unchanged;          /* the wanted version was in force already */
    bool lacks_approval;        /* the registration was rejected for that */
    bool is_breaking; /* the wanted version is incompatible, and the user has accepted that */
    bool is_proposed; /* it lacks approval, and the approvers now see it */
};

/* In place. Reads what is in force for the prefix, which it borrows. REJECTED: the prefix lies
 * within another type's. Release the change also after a failure. */
[[nodiscard]] enum apm_err schema_change_open(const struct target *target, const char *prefix,
                                              bool accepts_breaks, struct schema_change *change,
                                              struct command_error *ret_error);
void schema_change_release(struct schema_change *change);

/* Puts the wanted version in force, unless it is. `row` is then the wanted version's. */
[[nodiscard]] enum apm_err schema_change_register(struct schema_change *change,
                                                  struct command_error *ret_error);
/* Consents to the wanted version. */
[[nodiscard]] enum apm_err schema_change_approve(struct schema_change *change,
                                                 struct command_error *ret_error);

/* The version in force for a prefix, by a confirmed read. *ret_definition is nullptr if it has
 * none.
 */
[[nodiscard]] enum apm_err schema_in_force(const struct target *target, const char *prefix,
                                           struct schema_row *ret_row,
                                           struct definition **ret_definition,
                                           struct command_error *ret_error);

/* Consents to a version that is known only by its digest. */
[[nodiscard]] enum apm_err schema_change_consent(struct schema_change *change, const char *digest,
                                                 struct command_error *ret_error);
/* Puts what the approvers of a proposed version type into the hint. */
void schema_change_ask_approvers(const struct schema_change *change, struct command_error *error);

/* What follows "N approvers" in a message about consent: " from different groups", or "". */
const char *schema_change_groups_note(const struct schema_change *change);

#endif
