/*
 * issuer_fetch - gets an OIDC issuer's signing keys (its JWKS), and its discovery document.
 *
 * It blocks for up to ten seconds, and contacts only the source that it is given.
 */
#ifndef APM2_ISSUER_FETCH_H
#define APM2_ISSUER_FETCH_H

#include "common/platform/keys/issuer_key.h"
#include "common/platform/keys/oidc_rule.h"
#include "common/platform/os/explain.h"

/* Gives an array as issuer_keys_of does. The detail begins with the location. */
[[nodiscard]] enum apm_err issuer_fetch_keys(const struct key_source *source, json_t **ret_keys,
                                             struct error_detail *ret_detail);
/* Here the source's location is the issuer's URL, or OIDC_KUBERNETES. */
[[nodiscard]] enum apm_err issuer_fetch_discovery(const struct key_source *source,
                                                  json_t **ret_json,
                                                  struct error_detail *ret_detail);

#endif
