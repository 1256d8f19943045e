/*
 * caller_rights - grants, renews and revokes the capabilities of a gateway's callers, in step with
 * their files.
 */
#ifndef APM2_CLI_CALLER_RIGHTS_H
#define APM2_CLI_CALLER_RIGHTS_H

#include "services/cli/ops/gateway/caller_folder.h"

/* `file` is complete except for the ids of its capabilities. `terms` has what their payloads have
 * in common: the parent, the expiry and the quotas. */
[[nodiscard]] enum apm_err caller_rights_add(const struct caller_folder *folder,
                                             struct caller_file *file, const json_t *terms,
                                             struct command_error *ret_error);

/* Submits the payload of a CapabilityAmended, and consumes it. The folder stays as it is. */
[[nodiscard]] enum apm_err caller_rights_amend(const struct caller_folder *folder,
                                               const struct caller_file *file, json_t *amendment,
                                               struct command_error *ret_error);

/* Gives the prefix with this index a new capability. `grant` lacks only its id, and is consumed.
 * The file has room for another former capability. */
[[nodiscard]] enum apm_err caller_rights_replace(const struct caller_folder *folder,
                                                 struct caller_file *file, uint32_t index,
                                                 json_t *grant, struct command_error *ret_error);

/* It also ends whatever else the caller's key was granted, such as a policy's vote. */
[[nodiscard]] enum apm_err caller_rights_revoke(const struct caller_folder *folder,
                                                const char *name, bool releases_leases,
                                                struct command_error *ret_error);

/* Asks the cluster what the caller's capabilities have inherited, and notes in its file their
 * prefixes, and when the first of them expires. */
[[nodiscard]] enum apm_err caller_rights_learn(const struct caller_folder *folder,
                                               struct caller_file *file,
                                               struct command_error *ret_error);

#endif
