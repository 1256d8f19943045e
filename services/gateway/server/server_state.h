/*
 * server_state - the data of one gateway and its callers. It has no functions, so that every file
 * of the server can include it without depending on the files above it.
 */
#ifndef APM2_GATEWAY_SERVER_STATE_H
#define APM2_GATEWAY_SERVER_STATE_H

#include "common/platform/os/heap_trim.h"
#include "common/platform/service/service.h"
#include "services/gateway/server/api.h"
#include "services/gateway/server/connection_state.h"
#include "services/gateway/server/flow.h"
#include "services/gateway/oidc/token_cache.h"

#define APIS_MAX 4u

struct caller {
    struct server *server;
    struct caller_file file;
    /* It borrows from a copy, which the library's thread can read while `file` is replaced. */
    struct key_space key_space;
    struct caller_grants first_grants;
    struct hash version; /* of its two files */
    bool is_usable;      /* otherwise it is only kept so that its fault is logged once */
    bool is_seen;        /* by the present look at the folder */

    struct issuer *issuers[2];    /* of its OIDC rule and of the previous one, or nullptr */
    struct apm2_session *session; /* nullptr until it is needed */
    bool was_preconnected;
    int session_fd;
    bool stretches; /* the session's timeouts grow with the round trip */
    void *states[APIS_MAX];

    struct list exchanges;
    struct flow flow;
    struct list queues[FLOW_QUEUES]; /* of exchanges */
    uint32_t next_queue;
    uint64_t n_queued, n_watches;
    uint64_t n_queued_connections; /* of HTTP/1 */
    struct list_link in_crowded;   /* while `n_queued` is not 0 */
};

struct callers {
    char *dir;
    struct caller *list[CALLERS_MAX];
    uint32_t n;
    uint64_t n_changes;
    int inotify_fd;
    struct timer timer;
    bool have_changed;   /* during the present look */
    bool has_complained; /* about the folder as a whole */
    struct list closing; /* sessions that threads are closing */
};

struct tokens {
    struct issuer *issuers[2 * CALLERS_MAX];
    uint32_t n_issuers;
    uint64_t overlap_end_ms; /* when the next previous rule ends, in Unix time; 0: none does */
    uint32_t n_waiting;      /* exchanges that wait for an issuer's keys */
    uint64_t n_news;         /* counts the reasons for them to look again */
    struct token_cache cache;
};

struct probe {
    struct server *server;
    struct caller *caller; /* whose call is under way */
    struct pending pending;
    struct timer timer;
    uint64_t rules;            /* 0: not known */
    uint64_t patient_until_ms; /* after it, the lack of an answer is an outage */
    uint64_t confirmed_ms;     /* when a list or a write of any caller last succeeded; 0: never */
    uint32_t n_denials;
    bool is_ok, lacks_quorum, has_lost_validators;
    char detail[160];
};

/* Differs after any change to the certificate's file or the key's, their modes included. */
struct renewal_stamp {
    struct {
        uint64_t inode, size, changed_ns;
    } files[2];
};

struct renewal {
    struct timer timer;
    struct renewal_stamp seen;  /* at the last poll */
    struct renewal_stamp tried; /* when the files were last read */
    bool has_warned;            /* that the certificate in use is out of date */
};

/* Of each caller. */
struct server_limits {
    uint64_t timeout_ms, n_watches;
    struct flow_limits flow;
    bool is_timeout_default;
};

struct server {
    struct service_env *env;
    const struct api *const *apis; /* up to a nullptr; at most APIS_MAX */
    void *api_states[APIS_MAX];
    bool has_loaded; /* all APIs say so */
    char *genesis;
    struct apm2_cluster *cluster;

    /* A reload replaces these. */
    struct server_limits limits;
    struct tls *tls; /* nullptr: no listener needs it */
    struct urls urls;
    char url_texts[URLS_MAX][URL_BYTES];
    const char *url_list[URLS_MAX + 1];

    struct timer_heap agenda;
    struct callers callers;
    struct listeners listeners;
    struct connections connections;
    struct tokens tokens;
    struct probe probe;
    struct renewal renewal;
    struct list crowded; /* callers whose exchanges wait for requests_turn */
    struct list over;    /* exchanges whose state has yet to be released */

    struct timer tending;
    struct heap_trim trim;
    uint64_t n_connections_peak; /* since the heap was trimmed */
    bool is_draining;
    struct timer patience; /* with requests under way, while it drains */
};

#endif
