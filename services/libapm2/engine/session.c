#include "services/libapm2/engine/session.h"

#include <stdlib.h>
#include <sys/eventfd.h>

#include "services/libapm2/base/failure.h"

bool session_enter(struct apm2_session *session, struct apm2_error_detail *ret_detail)
{
    if (engine_is_inherited(session->engine))
        return apm2_fail_forked(ret_detail);
    engine_lock(session->engine);
    if (!session->is_closed)
        return true;
    engine_unlock(session->engine);
    return apm2_fail(ret_detail, APM_ERR_CLOSED, nullptr);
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

char *session_with_namespace(const struct apm2_session *session, const char *text)
{
    if (strcmp(session->space, NAMESPACE_KERNEL) == 0)
        return nullptr;
    json_t *json = text != nullptr ? answer_read(text) : json_object();
    bool lacks_it = json_is_object(json) && json_object_get(json, "namespace") == nullptr &&
                    json_object_get(json, "bundle") == nullptr;
    char *result = nullptr;

    if (lacks_it && json_object_set_new(json, "namespace", json_string(session->space)) == 0)
        result = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    return result;
}

bool session_event_new(const struct apm2_session *session, const char *json,
                       struct apm2_event **ret_event, struct apm2_error_detail *ret_detail)
{
    char *completed = session_with_namespace(session, json);
    const char *text = completed != nullptr ? completed : json;
    bool is_made =
        apm2_event_new(session->engine->cluster, text, strlen(text), ret_event, ret_detail);

    free(completed);
    return is_made;
}

/* ---- the descriptor ---- */

void session_update_fd(struct apm2_session *session)
{
    bool is_readable = session->finished.first != nullptr || session->has_news;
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

void apm2_session_tell_outages(struct apm2_session *session)
{
    engine_lock(session->engine);
    session->engine->outage_listener = session;
    if (session->engine->is_outage)
        session_tell_news(session);
    engine_unlock(session->engine);
}

void apm2_session_extend_later(struct apm2_session *session)
{
    engine_lock(session->engine);
    session->extends_later = true;
    engine_unlock(session->engine);
}

void apm2_session_hold_at_least(struct apm2_session *session, uint64_t least_ms)
{
    engine_lock(session->engine);
    session->least_ms = least_ms;
    engine_unlock(session->engine);
}

int apm2_session_fd(struct apm2_session *session)
{
    if (!session_enter(session, nullptr))
        return -1;
    if (session->fd < 0)
        session->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    session_update_fd(session);
    int fd = session->fd;
    engine_unlock(session->engine);
    return fd;
}
