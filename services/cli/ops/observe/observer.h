/*
 * observer - what the operations on observations share: their request, their session and their
 * reads.
 */
#ifndef APM2_OBSERVE_OBSERVER_H
#define APM2_OBSERVE_OBSERVER_H

#include <jansson.h>

#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/cluster/session.h"
#include "services/libapm2/apm2_observe.h"

struct observe_request {
    enum apm2_observe_what what;
    const char *id, *prefix, *kind;
    const char *after;    /* a cursor */
    const char *instance; /* of a writer */
    uint64_t copies;      /* 0: the usual number */
    uint64_t period_ms;   /* how far back conflicts are listed; 0: all */
};

struct observer {
    const struct target *target;
    const char *instance;
    bool has_copies;                 /* the request names their number */
    struct session *session;         /* not open: anti-entropy on this host is asked directly */
    struct apm2_observe_query query; /* from the request */
    bool wants_versions;             /* without a session */
    char *after;
    char node[ID_BYTES_MAX + 1];
    struct key_namer namer;
    struct command_error error;
};

/* It has no session yet. Close it also after an error, which stays readable. */
[[nodiscard]] enum apm_err observer_open(const struct target *target,
                                         const struct observe_request *request,
                                         struct observer *ret_observer);
void observer_close(struct observer *observer);

/* True if the nodes are elsewhere, or the request asks for what only a client can do. */
bool observer_is_client(const struct observer *observer);

/* From now on it reads through a session. */
[[nodiscard]] enum apm_err observer_connect(struct observer *self);
/* The next page as a new reference, or nullptr after an error. After the last one, `after` is
 * nullptr. */
json_t *observer_read(struct observer *observer);
/* The same for APM2_OBSERVE_GET. An id without a value is an error. */
json_t *observer_read_id(struct observer *observer);
/* One line, without control characters. Free it. */
char *observer_text(const json_t *value);

#endif
