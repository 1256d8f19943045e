/*
 * api - what an API gives the server: its routes, the form of its errors, and its state.
 *
 * Before a handler runs, the server has checked Host, Origin, the credentials and the caller's
 * limits, and has read the whole body. Everything runs in the loop's thread and must not block.
 */
#ifndef APM2_GATEWAY_API_H
#define APM2_GATEWAY_API_H

#include <stddef.h>

#define EXCHANGE_ARGUMENTS_MAX 4u

struct caller;
struct exchange;
struct service_env;

/* Why the server turns a request down: X(NAME, label of the metric, status, enum apm_err). */
#define REFUSALS(X)                                                                                \
    X(MALFORMED, malformed, 400, BAD_INPUT)                                                        \
    X(NO_CREDENTIALS, no_credentials, 401, DENIED)                                                 \
    X(WRONG_CREDENTIALS, wrong_credentials, 401, DENIED)                                           \
    X(LARGE_TOKEN, wrong_credentials, 401, DENIED)                                                 \
    X(FOREIGN_SITE, foreign_site, 403, DENIED)                                                     \
    X(NO_ROUTE, no_route, 404, NOT_FOUND)                                                          \
    X(WRONG_METHOD, wrong_method, 405, USAGE)                                                      \
    X(TOO_LARGE, too_large, 413, TOO_LARGE)                                                        \
    X(TOO_MANY, too_many, 429, BUSY)                                                               \
    X(UNAVAILABLE, unavailable, 503, UNREACHABLE) /* before the handler ran: nothing was done */   \
    X(INTERRUPTED, interrupted, 503, UNDECIDED)   /* by a stop or a revocation, while under way */

#define REFUSAL_ENUM(NAME, label, status, err) REFUSAL_##NAME,
enum exchange_refusal_kind { REFUSALS(REFUSAL_ENUM) REFUSAL_END };
#undef REFUSAL_ENUM

struct exchange_refusal {
    enum exchange_refusal_kind kind;
    unsigned status;
    const char *error;   /* a name from schemas/errors.def */
    const char *message; /* the cause and the next step, in UTF-8 */
};

enum route_flag {
    ROUTE_OPEN = 1,       /* needs no credentials: exchange_caller may be nullptr */
    ROUTE_RAW_BODY = 2,   /* the body is not parsed: see exchange_body */
    ROUTE_WATCH = 4,      /* a caller with too many watches is refused before the handler runs */
    ROUTE_LARGE_BODY = 8, /* the body may have EXCHANGE_LARGE_BODY_BYTES_MAX */
    ROUTE_STREAMED = 16, /* gRPC: the handler runs before the messages; see exchange_next_message */
    ROUTE_REPEATS = 32,  /* the values of a repeated parameter are joined with commas */
    ROUTE_SIGN_IN = 64,  /* without credentials, the body still has room for an OIDC token */
    ROUTE_PROMPTS = 128, /* a browser whose certificate is refused is asked for a password */
};

/* In a path, "{}" matches one segment and a final "{*}" the rest, with its slashes. Neither matches
 * nothing. The first row that matches counts. The method "*" matches all, and GET matches HEAD. */
struct route {
    const char *method;
    const char *path;
    void (*handle)(struct exchange *exchange);
    unsigned flags;
    const void *data; /* the handler's own: see exchange_route */
};

struct api {
    const struct route *routes; /* the last row has a NULL path */
    const struct route
        *grpc_routes; /* likewise, with exact paths and no methods; of one API only */
    /* Beginnings of paths, up to a nullptr. `refuse` also answers unknown paths that begin so. */
    const char *const *realms;
    /* Answers at once with exchange_answer, in the API's own form; it may choose another status.
     * The server adds WWW-Authenticate, Allow and Retry-After. nullptr: {"code", "message"}. */
    void (*refuse)(struct exchange *exchange, const struct exchange_refusal *refusal);

    bool checks_key_rights; /* otherwise it gets no caller that has some */

    size_t state_size; /* for all callers together; zeroed at first, and freed by the server */
    /* Runs a few times a second. False: it is still loading, and /readyz fails. May be nullptr. */
    bool (*tend)(void *state, const struct service_env *env);

    size_t caller_state_size; /* see caller_state */
    /* The caller's session has been opened, before any of its requests. May be nullptr. */
    void (*open_caller)(struct caller *caller, void *api_state);
    /* The caller is revoked, or the gateway stops. Its exchanges have been released. Cancel the
     * remaining calls, watches and timers: its session closes next. May be nullptr. */
    void (*close_caller)(struct caller *caller, void *state);
};

#endif
