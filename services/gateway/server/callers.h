/*
 * callers - the callers in force, as the folder gateway_callers has them now.
 *
 * inotify tells of a change before the next request is read. The folder is also read once a second,
 * for changes that inotify does not see, such as a new target of a link.
 */
#ifndef APM2_GATEWAY_CALLERS_H
#define APM2_GATEWAY_CALLERS_H

#include <pthread.h>

#include "common/platform/keys/caller_file.h"
#include "common/pure/base/bucket.h"
#include "services/gateway/server/pending.h"
#include "services/libapm2/base/list.h"

#define APIS_MAX 4u

struct server;

struct caller {
    struct server *server;
    struct caller_file file;
    struct hash version; /* of its two files */
    bool is_usable;      /* otherwise it is only kept so that its fault is logged once */
    bool is_seen;        /* by the present look at the folder */

    struct apm2_session *session; /* NULL until its first request */
    int session_fd;
    bool stretches; /* the session's timeouts grow with the round trip */
    void *states[APIS_MAX];

    struct list exchanges;
    uint64_t n_requests, n_watches, n_bytes, n_bulk_bytes;
    struct bucket rate;
};

struct callers {
    char *dir;
    struct caller *list[CALLERS_MAX];
    uint32_t n;
    int inotify_fd;
    struct timer timer;
    bool has_complained; /* about the folder as a whole */
    struct list closing; /* sessions that threads are closing */
};

/* CONFIG: the folder cannot be read. */
WARN_UNUSED enum apm_err callers_start(struct server *server, const char *dir,
                                       struct error_detail *ret_detail);
void callers_stop(struct server *server);

/* NULL: no usable caller has it. */
struct caller *callers_find_name(const struct callers *callers, const char *name);
struct caller *callers_find_credential(const struct callers *callers,
                                       const struct caller_credential *credential);
bool callers_use_certificates(const struct callers *callers);

/* ---- caller.c ---- */

/* Opens its session, unless it is open. */
bool caller_connect(struct caller *caller, struct apm2_error_detail *ret_detail);
/* Ends its exchanges and its session, and frees it. */
void caller_close(struct caller **caller);
/* Collects the threads that have closed a session, or waits for all of them. */
void callers_collect(struct callers *callers, bool must_wait);

#endif
