/*
 * lease_submit - issues, renews or releases a lease, and remembers the grants of this user's
 * commands.
 */
#ifndef APM2_CLI_LEASE_SUBMIT_H
#define APM2_CLI_LEASE_SUBMIT_H

#include "services/cli/ops/lease/lease_call.h"

struct lease_request {
    enum event_type type; /* LeaseIssued, LeaseRenewed or LeaseReleased */
    const char *resource;
    json_t *payload; /* borrowed; it needs neither the resource nor the lease id */
    /* These name the grant to renew or release. Without them, the user's own is meant. */
    const char *holder, *lease_id;
    bool has_token;
    uint64_t token;
    bool is_now; /* a release frees the resource at once, even if its holder may still work */
};

/* A release of somebody else's grant is a recall (recall.h). The call says what became of the last
 * event. Close it also after a failure. */
[[nodiscard]] enum apm_err lease_submit(const struct target *target,
                                        const struct lease_request *request,
                                        struct lease_call *ret_call,
                                        struct command_error *ret_error);

#endif
