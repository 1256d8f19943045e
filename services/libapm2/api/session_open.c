/* Opens and closes sessions, and changes their settings. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/lease/held.h"
#include "services/libapm2/watch/watch.h"

constexpr unsigned TTL_DEFAULT_MS = 10000;
/* What is not released in this time expires. */
constexpr unsigned CLOSE_MS = 2000;

static struct apm2_session *new_session(struct engine *engine)
{
    struct apm2_session *session = mem_new(1, sizeof(*session));

    *session = (struct apm2_session){.engine = engine,
                                     .n_references = 1,
                                     .space = NAMESPACE_KERNEL,
                                     .ttl_ms = TTL_DEFAULT_MS,
                                     .fd = -1};
    MUST(pthread_cond_init(&session->released, nullptr) == 0);
    return session;
}

/* `apm2 login` gives its key rights in one namespace. nullptr: this is no login's key. */
static const char *namespace_of_login(const char *key_path)
{
    const char *space = getenv("APM2_LOGIN_NAMESPACE"), *login_key = getenv("APM2_KEY");
    struct stat own, login;

    return space != nullptr && space[0] != 0 && login_key != nullptr && stat(key_path, &own) == 0 &&
                   stat(login_key, &login) == 0 && own.st_dev == login.st_dev &&
                   own.st_ino == login.st_ino
               ? space
               : nullptr;
}

bool apm2_session_open(const char *genesis_path, const char *key_path,
                       struct apm2_session **ret_session, struct apm2_error_detail *ret_detail)
{
    struct engine *engine = nullptr;

    if (!engine_pool_join(genesis_path, key_path, &engine, ret_detail))
        return false;
    struct apm2_session *session = new_session(engine);
    const char *space = namespace_of_login(key_path);
    if (space != nullptr && !apm2_session_set_namespace(session, space, ret_detail)) {
        apm2_session_close(&session);
        return false;
    }
    *ret_session = session;
    return true;
}

bool apm2_session_adopt(const struct apm2_setup *setup, struct apm2_session **ret_session,
                        struct apm2_error_detail *ret_detail)
{
    struct engine *engine = nullptr;

    if (!engine_start(setup, &engine, ret_detail))
        return false;
    engine->is_adopted = true;
    *ret_session = new_session(engine);
    return true;
}

static void end_work(struct apm2_session *session)
{
    uint64_t until_ms = io_now_ms() + CLOSE_MS + 2 * engine_allowance_ms(session->engine);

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

    *session = nullptr;
    if (self == nullptr || !session_enter(self, nullptr))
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
    if (!session_enter(session, nullptr))
        return;
    session->engine->preferred = node + 1;
    engine_unlock(session->engine);
}

void apm2_session_set_ttl(struct apm2_session *session, uint64_t ttl_ms)
{
    if (!session_enter(session, nullptr))
        return;
    session->ttl_ms = ttl_ms != 0 ? ttl_ms : TTL_DEFAULT_MS;
    engine_unlock(session->engine);
}

void apm2_session_set_reads(struct apm2_session *session, enum apm2_reads reads)
{
    if (!session_enter(session, nullptr))
        return;
    session->reads = reads;
    engine_unlock(session->engine);
}

bool apm2_session_set_namespace(struct apm2_session *session, const char *space,
                                struct apm2_error_detail *ret_detail)
{
    const struct apm2_lease_options any = {.space = space != nullptr ? space : NAMESPACE_KERNEL,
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

bool apm2_session_is_in_touch(struct apm2_session *session, struct apm2_error_detail *ret_detail)
{
    if (!session_enter(session, ret_detail))
        return false;
    const struct peer_table *peers = engine_peers(session->engine);
    const bool is_outage = peers->is_outage;
    if (is_outage && ret_detail != nullptr)
        peer_table_explain_outage(peers, ret_detail);
    engine_unlock(session->engine);
    return !is_outage;
}

void apm2_session_actor(struct apm2_session *session, uint8_t ret_key[APM2_HASH_BYTES])
{
    engine_lock(session->engine);
    memcpy(ret_key, apm2_key_public(&session->engine->key.key), APM2_HASH_BYTES);
    engine_unlock(session->engine);
}

void apm2_session_set_stretch(struct apm2_session *session, uint64_t max_ms)
{
    engine_lock(session->engine);
    session->engine->stretch_max_ms = max_ms;
    engine_unlock(session->engine);
}

uint64_t apm2_session_stretch_ms(struct apm2_session *session)
{
    engine_lock(session->engine);
    uint64_t ms = min_u64(session->engine->stretch_max_ms, engine_stretch_ms(session->engine));
    engine_unlock(session->engine);
    return ms;
}

uint64_t apm2_session_spreading_ms(struct apm2_session *session, size_t n_bytes)
{
    engine_lock(session->engine);
    uint64_t ms = min_u64(session->engine->stretch_max_ms, large_copy_spreading_ms(n_bytes));
    engine_unlock(session->engine);
    return ms;
}

uint64_t apm2_session_delay_ms(struct apm2_session *session)
{
    engine_lock(session->engine);
    uint64_t ms = engine_stretch_ms(session->engine);
    engine_unlock(session->engine);
    return ms;
}
