/*
 * ssh_agent - signs with a key that the ssh-agent at SSH_AUTH_SOCK holds.
 *
 * Signing blocks, perhaps until a person has confirmed it, so only the command uses such keys. Each
 * signature has a connection of its own, which makes it safe in any thread and after a fork.
 */
#ifndef APM2_SSH_AGENT_H
#define APM2_SSH_AGENT_H

#include "common/platform/keys/keyfile.h"

/* Sets how long each signature of this process may take. */
void ssh_agent_set_timeout(uint64_t timeout_ms);

/* The signature is verified. Every failure is KEY_FILE, with the cause and the next step. */
[[nodiscard]] enum apm_err ssh_agent_sign(const struct key *key, struct span statement,
                                          struct sig *ret_sig, struct error_detail *ret_detail);

/* A pair that was made from a public key has zeros in place of its secret. */
bool sign_pair_has_secret(const struct sign_pair *pair);

/* Signs with the pair's secret, which cannot fail, or through the agent if the pair has none. */
[[nodiscard]] enum apm_err sign_pair_sign(const struct sign_pair *pair, struct span statement,
                                          struct sig *ret_sig, struct error_detail *ret_detail);

#endif
