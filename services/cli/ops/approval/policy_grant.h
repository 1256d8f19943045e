/*
 * policy_grant - lets a policy's approvers and requesters act.
 *
 * Each gets a capability that is limited to the policy's prefix (policy_capability.h). Under rules
 * 4 an approver's vote ends with it.
 */
#ifndef APM2_CLI_POLICY_GRANT_H
#define APM2_CLI_POLICY_GRANT_H

#include "services/cli/ops/schema/schema_change.h"

#define POLICY_REQUESTERS_MAX 64u

struct policy_requesters {
    struct key keys[POLICY_REQUESTERS_MAX];
    uint32_t n;
};

/* The keys as the user has named them: KEY or NAME=KEY. */
struct policy_people {
    struct word_list approvers, requesters;
    struct word_list reinstated;             /* revoked approvers who get their votes back */
    struct policy_requesters requester_keys; /* policy_requesters_read has read them */
};

[[nodiscard]] enum apm_err policy_requesters_read(struct word_list texts,
                                                  struct policy_requesters *ret_requesters,
                                                  struct command_error *ret_error);

/* For the wanted version, which is in force. Appends {"capability", "subject", "role"} to `granted`
 * for each new capability. */
[[nodiscard]] enum apm_err policy_grant(struct schema_change *change,
                                        const struct policy_people *people, json_t *granted,
                                        struct command_error *ret_error);

#endif
