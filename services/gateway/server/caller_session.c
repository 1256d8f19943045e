/* One caller: its session with the cluster, and the APIs' state for it. */
#include "services/gateway/server/caller_session.h"

#include <poll.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/must.h"
#include "services/gateway/server/answer.h"
#include "services/gateway/server/exchange.h"
#include "services/gateway/server/exchange_life.h"
#include "services/libapm2/apm2_command.h"

/* After this, the sockets and the other callers have their turn. */
constexpr unsigned SLICE_US = 1000;

struct closing {
    struct list_link link;
    pthread_t thread;
    struct apm2_session *session;
};

const char *caller_name(const struct caller *caller)
{
    return caller->file.name;
}

const char *caller_namespace(const struct caller *caller)
{
    return caller->file.space;
}

const char *caller_prefix(const struct caller *caller)
{
    return caller->file.grants.list[0].prefix;
}

const struct key_space *caller_key_space(const struct caller *caller)
{
    return &caller->key_space;
}

const struct key_rights *caller_key_rights(const struct caller *caller)
{
    return &caller->file.key_rights;
}

const struct caller_grants *caller_grants(const struct caller *caller)
{
    return &caller->file.grants;
}

uint64_t caller_login_max_ms(const struct caller *caller)
{
    return caller->file.login_max_ms;
}

bool caller_allows_login(const struct caller *caller)
{
    return caller->file.allows_login;
}

bool caller_is_voter(const struct caller *caller)
{
    return caller->file.is_voter;
}

struct apm2_session *caller_session(const struct caller *caller)
{
    return caller->session;
}

const struct service_env *caller_env(const struct caller *caller)
{
    return caller->server->env;
}

bool caller_lacks_quorum(const struct caller *caller)
{
    return caller->server->probe.lacks_quorum;
}

void *caller_state(struct caller *caller, const struct api *api)
{
    size_t i = 0;

    while (caller->server->apis[i] != api)
        MUST(caller->server->apis[i++] != nullptr);
    MUST(i < APIS_MAX);
    if (caller->states[i] == nullptr)
        caller->states[i] = mem_new(1, api->caller_state_size + 1);
    return caller->states[i];
}

void *exchange_caller_state(const struct exchange *exchange)
{
    return exchange->caller != nullptr ? caller_state(exchange->caller, exchange->api) : nullptr;
}

/* A list or a write needs a quorum, which the probe can miss if it lasts only for a moment. */
static void note_quorum(struct probe *probe, const struct apm2_call *call)
{
    if (apm2_call_objects(call) == nullptr && apm2_call_revision(call) == 0)
        return;
    probe->confirmed_ms = clock_mono_ms();
    probe->lacks_quorum = false;
}

static void pendings_turn(struct caller *caller)
{
    uint64_t until_us = clock_mono_us() + SLICE_US;
    struct apm2_call *call;

    while (clock_mono_us() < until_us && (call = apm2_session_next(caller->session)) != nullptr) {
        struct pending *pending = apm2_call_context(call);
        MUST(pending != nullptr && pending->call == call);
        pending->call = nullptr;
        note_quorum(&caller->server->probe, call);
        pending->done(pending->state, call);
        apm2_call_close(&call);
        exchanges_release(caller->server);
    }
}

static bool on_calls_done(void *caller, short)
{
    pendings_turn(caller);
    return false; /* the descriptor stays readable while there are more */
}

static void prefer_own_node(const struct server *server, struct apm2_session *session)
{
    for (uint32_t i = 0; i < apm2_cluster_n_nodes(server->cluster); i++)
        if (strcmp(apm2_cluster_node(server->cluster, i), server->env->node) == 0)
            apm2_session_prefer(session, i);
}

/* The default gateway_timeout grows with the round trip. One that the operator has set does not. */
static void follow_timeout(struct caller *caller)
{
    if (caller->stretches == caller->server->limits.is_timeout_default)
        return;
    caller->stretches = !caller->stretches;
    apm2_session_set_stretch(caller->session, caller->stretches ? APM2_FOREVER : 0);
}

bool caller_connect(struct caller *caller, struct apm2_error_detail *ret_detail)
{
    const struct server *server = caller->server;
    struct apm2_session *session = nullptr;

    if (caller->session != nullptr) {
        follow_timeout(caller);
        return true;
    }
    char *key_path = caller_path(server->callers.dir, caller->file.name, CALLER_KEY);
    *ret_detail = (struct apm2_error_detail){"NO_DESCRIPTORS", "no file descriptor is free"};
    bool is_open = apm2_session_open(server->genesis, key_path, &session, ret_detail) &&
                   apm2_session_set_namespace(session, caller->file.space, ret_detail) &&
                   apm2_session_fd(session) >= 0;
    free(key_path);
    if (!is_open) {
        LOG_ERROR("session_not_opened", F_STR("caller", caller->file.name),
                  F_STR("detail", ret_detail->text));
        apm2_session_close(&session);
        return false;
    }
    prefer_own_node(server, session);
    caller->session = session;
    caller->stretches = false;
    follow_timeout(caller);
    caller->session_fd = apm2_session_fd(session);
    loop_add_fd(server->env->loop, caller->session_fd, POLLIN,
                (struct loop_fn){on_calls_done, caller});
    for (size_t i = 0; server->apis[i] != nullptr; i++)
        if (server->apis[i]->open_caller != nullptr)
            server->apis[i]->open_caller(caller, server->api_states[i]);
    return true;
}

static void *close_session(void *closing)
{
    apm2_session_close(&((struct closing *)closing)->session);
    return nullptr;
}

/* Closing may take seconds, for which the other callers must not wait. */
static void close_in_background(struct callers *callers, struct apm2_session *session)
{
    struct closing *closing = mem_new(1, sizeof(*closing));

    closing->session = session;
    if (thread_start(&closing->thread, close_session, closing)) {
        list_append(&callers->closing, &closing->link);
    } else {
        (void)close_session(closing);
        free(closing);
    }
}

void callers_collect(struct callers *callers, bool must_wait)
{
    for (struct list_link *link = callers->closing.first, *next; link != nullptr; link = next) {
        struct closing *closing = OWNER_OF(link, struct closing, link);
        next = link->next;
        if ((must_wait ? pthread_join : pthread_tryjoin_np)(closing->thread, nullptr) != 0)
            continue;
        list_remove(link);
        free(closing);
    }
}

void caller_close(struct caller **caller)
{
    struct caller *self = *caller;
    struct server *server = self->server;

    *caller = nullptr;
    exchanges_end_caller(self);
    for (size_t i = 0; server->apis[i] != nullptr; i++) {
        if (self->states[i] != nullptr && server->apis[i]->close_caller != nullptr)
            server->apis[i]->close_caller(self, self->states[i]);
        free(self->states[i]);
    }
    if (self->session != nullptr) {
        loop_remove_fd(server->env->loop, self->session_fd);
        close_in_background(&server->callers, self->session);
    }
    free(self);
}
