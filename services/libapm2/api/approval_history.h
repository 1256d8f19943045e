/*
 * approval_history - the requests that were removed after their end, rebuilt from the ledger.
 *
 * It follows the confirmed changes of one request, or of all below a policy's prefix, from the
 * oldest record that is kept. All functions need the engine's mutex. The owner is run at any news.
 */
#ifndef APM2_APPROVAL_HISTORY_H
#define APM2_APPROVAL_HISTORY_H

#include "services/libapm2/api/approval_view.h"
#include "services/libapm2/watch/subscription.h"

struct history_search {
    struct task *owner;
    const struct policy_versions *versions;
    const struct policy_version
        *version;        /* one of them, which is in force or has retired its type */
    const char *id;      /* nullptr: all requests */
    uint64_t revision;   /* where the search ends */
    uint64_t age_max_ms; /* of a request's last change */
};

/* Zeroed at first. */
struct approval_history {
    struct past_request *removed;
    size_t n;
    bool is_pruned; /* so a request is missing if its first record was among the pruned ones */

    struct subscription *subscription;
    /* The requests that exist at its position, by id. Each string holds a struct past_request. */
    json_t *existing;
    size_t n_bytes; /* of the removed ones, as estimated for their JSON */
    bool is_complete;
};

/* False: it has failed if it sets `ret_why`. Otherwise call it again in the owner's next step. */
bool approval_history_read(struct approval_history *history, const struct history_search *search,
                           struct apm2_error_detail *ret_why);
void approval_history_release(struct approval_history *history);

#endif
