/*
 * sandbox - keeps a service of an installed node out of the folder with the validator's keys.
 *
 * Landlock cannot make an exception, so the rules allow each *branch*: an entry that leaves the
 * path from / to that folder, such as /usr, /etc/hosts or /etc/apm2/apm2.yaml. A branch that is
 * replaced later has no rule. If the service needs it, the sandbox is outdated and the service must
 * restart.
 */
#ifndef APM2_SANDBOX_H
#define APM2_SANDBOX_H

#include <stdint.h>

#define SANDBOX_NEEDS_MAX 20u

/* All zero, it restricts nothing. */
struct sandbox {
    const char *config;
    bool has_feed_keys;

    char *key;            /* without symbolic links; nullptr: this run has no sandbox */
    const char *obstacle; /* why not */
    uint32_t n_needs;
    struct sandbox_need {
        char *path;
        uint64_t inode;  /* of its branch; 0: it is missing */
        bool is_watched; /* otherwise the service reads it only at a start or a reload */
    } needs[SANDBOX_NEEDS_MAX];
    uint64_t look_ms;
    bool owes_reload;
};

/* Before each start of the service. */
void sandbox_plan(struct sandbox *sandbox);
void sandbox_release(struct sandbox *sandbox);

/* In the new process. If there can be no sandbox, it says why, and the service runs without one. */
void sandbox_enter(const struct sandbox *sandbox);

bool sandbox_is_outdated(struct sandbox *sandbox, uint64_t now_ms);
/* False: the service could not read its settings. If they are sound, the sandbox is now outdated.
 */
bool sandbox_admits_reload(struct sandbox *sandbox);

#endif
