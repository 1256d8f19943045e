#include "services/libapm2/session.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/call.h"
#include "services/libapm2/held.h"
#include "services/libapm2/lease_event.h"
#include "services/libapm2/opinion.h"
#include "services/libapm2/session_lease.h"
#include "services/libapm2/watch.h"

#define TTL_DEFAULT_MS 10000u
/* What is not released in this time expires. */
#define CLOSE_MS 2000u

bool session_enter(struct apm2_session *session, struct apm2_error_detail *ret_detail)
{
    if (engine_is_inherited(session->engine))
        return apm2_fail_forked(ret_detail);
    engine_lock(session->engine);
    if (!session->is_closed)
        return true;
    engine_unlock(session->engine);
    return apm2_fail(ret_detail, APM_ERR_CLOSED, NULL);
}

struct apm2_session *session_ref(struct apm2_session *session)
{
    session->n_references++;
    return session;
}

void session_unref(struct apm2_session *session)
{
    if (--session->n_references > 0)
        return;
    engine_unref(session->engine);
    (void)pthread_cond_destroy(&session->released);
    free(session);
}

/* ---- life ---- */

static struct apm2_session *new_session(struct engine *engine)
{
    struct apm2_session *session = mem_new(1, sizeof(*session));

    *session = (struct apm2_session){.engine = engine,
                                     .n_references = 1,
                                     .space = NAMESPACE_KERNEL,
                                     .ttl_ms = TTL_DEFAULT_MS,
                                     .fd = -1};
    MUST(pthread_cond_init(&session->released, NULL) == 0);
    return session;
}

bool apm2_session_open(const char *genesis_path, const char *key_path,
                       struct apm2_session **ret_session, struct apm2_error_detail *ret_detail)
{
    struct engine *engine = NULL;

    if (!engine_pool_join(genesis_path, key_path, &engine, ret_detail))
        return false;
    *ret_session = new_session(engine);
    return true;
}

bool apm2_session_adopt(const struct apm2_setup *setup, struct apm2_session **ret_session,
                        struct apm2_error_detail *ret_detail)
{
    struct engine *engine = NULL;

    if (!engine_start(setup, &engine, ret_detail))
        return false;
    engine->is_adopted = true;
    *ret_session = new_session(engine);
    return true;
}

static void end_work(struct apm2_session *session)
{
    uint64_t until_ms = clock_mono_ms() + CLOSE_MS;

    session->is_closed = true;
    calls_end_all(session);
    watches_end_all(session);
    helds_end_all(session);
    session_leases_end_all(session);
    while (session->n_releasing > 0 && engine_wait(session->engine, &session->released, until_ms))
        continue;
    if (session->fd >= 0)
        (void)close(session->fd);
    session->fd = -1;
}

void apm2_session_close(struct apm2_session **session)
{
    struct apm2_session *self = *session;

    *session = NULL;
    if (self == NULL || !session_enter(self, NULL))
        return;
    struct engine *engine = self->engine;
    end_work(self);
    engine_unlock(engine);
    if (engine->is_adopted)
        engine_stop(engine);
    else
        engine_pool_leave(engine);
    engine_lock(engine);
    session_unref(self);
    engine_unlock(engine);
}

/* ---- settings ---- */

void apm2_session_prefer(struct apm2_session *session, uint32_t node)
{
    if (!session_enter(session, NULL))
        return;
    session->engine->preferred = node + 1;
    engine_unlock(session->engine);
}

void apm2_session_set_ttl(struct apm2_session *session, uint64_t ttl_ms)
{
    if (!session_enter(session, NULL))
        return;
    session->ttl_ms = ttl_ms != 0 ? ttl_ms : TTL_DEFAULT_MS;
    engine_unlock(session->engine);
}

void apm2_session_set_reads(struct apm2_session *session, enum apm2_reads reads)
{
    if (!session_enter(session, NULL))
        return;
    /* A value of a later version must not weaken a read. */
    session->reads = (unsigned)reads <= APM2_READS_TRUST_NODE ? reads : APM2_READS_CONFIRMED;
    engine_unlock(session->engine);
}

char *session_with_namespace(const struct apm2_session *session, const char *text)
{
    if (strcmp(session->space, NAMESPACE_KERNEL) == 0)
        return NULL;
    json_t *json = text != NULL ? answer_read(text) : json_object();
    bool lacks_it = json_is_object(json) && json_object_get(json, "namespace") == NULL &&
                    json_object_get(json, "bundle") == NULL;
    char *result = NULL;

    if (lacks_it && json_object_set_new(json, "namespace", json_string(session->space)) == 0)
        result = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    return result;
}

bool session_event_new(const struct apm2_session *session, const char *json,
                       struct apm2_event **ret_event, struct apm2_error_detail *ret_detail)
{
    char *completed = session_with_namespace(session, json);
    const char *text = completed != NULL ? completed : json;
    bool is_made =
        apm2_event_new(session->engine->cluster, text, strlen(text), ret_event, ret_detail);

    free(completed);
    return is_made;
}

bool apm2_session_set_namespace(struct apm2_session *session, const char *space,
                                struct apm2_error_detail *ret_detail)
{
    const struct apm2_lease_options any = {.space = space != NULL ? space : NAMESPACE_KERNEL,
                                           .resource = "any",
                                           .holder = "any",
                                           .ttl_ms = TTL_DEFAULT_MS};

    if (!session_enter(session, ret_detail))
        return false;
    bool is_valid = lease_options_check(session->engine, &any, ret_detail);
    if (is_valid)
        (void)snprintf(session->space, sizeof(session->space), "%s", any.space);
    engine_unlock(session->engine);
    return is_valid;
}

void apm2_session_actor(struct apm2_session *session, uint8_t ret_key[APM2_HASH_BYTES])
{
    engine_lock(session->engine);
    memcpy(ret_key, apm2_key_public(&session->engine->key.key), APM2_HASH_BYTES);
    engine_unlock(session->engine);
}

/* ---- the descriptor ---- */

void session_update_fd(struct apm2_session *session)
{
    bool is_readable = session->finished.first != NULL || session->has_news;
    eventfd_t count;

    if (session->fd < 0 || is_readable == session->is_readable)
        return;
    session->is_readable = is_readable;
    if (is_readable)
        (void)eventfd_write(session->fd, 1);
    else
        (void)eventfd_read(session->fd, &count);
}

void session_tell_news(struct apm2_session *session)
{
    session->has_news = session->engine->is_adopted;
    session_update_fd(session);
}

void apm2_session_clear_news(struct apm2_session *session)
{
    engine_lock(session->engine);
    session->has_news = false;
    session_update_fd(session);
    engine_unlock(session->engine);
}

int apm2_session_fd(struct apm2_session *session)
{
    if (!session_enter(session, NULL))
        return -1;
    if (session->fd < 0)
        session->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    session_update_fd(session);
    int fd = session->fd;
    engine_unlock(session->engine);
    return fd;
}
