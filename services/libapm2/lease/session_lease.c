#include "services/libapm2/lease/session_lease.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/base/hash.h"
#include "services/libapm2/lease/held.h"
#include "services/libapm2/engine/session.h"
#include "services/libapm2/lease/take.h"

/* A release of it by somebody else shows after this time, however long its ttl is. */
constexpr unsigned RENEW_MAX_MS = 20000;
#define SUFFIX_BYTES (LEASE_SESSION_DIGITS / 2u)
#define PREFIX_BYTES_MAX (EVENT_RESOURCE_MAX - 1u - 2u * SUFFIX_BYTES)

static struct session_lease *lease_of(struct list_link *link)
{
    return OWNER_OF(link, struct session_lease, link);
}

static void free_if_unused(struct session_lease *lease)
{
    if (!lease->is_over || lease->users.first != nullptr)
        return;
    task_cancel(&lease->task);
    free(lease);
}

void session_lease_end(struct session_lease *lease)
{
    if (lease->is_over)
        return;
    lease->is_over = true;
    list_remove(&lease->link);
    list_remove(&lease->on_held.link);
    take_free(&lease->take);
    held_take_back(&lease->held);
    member_list_release(&lease->members);
    tasks_soon(&lease->users);
    free_if_unused(lease);
}

void session_leases_end_all(struct apm2_session *session)
{
    for (struct list_link *link = session->leases.first, *next; link != nullptr; link = next) {
        next = link->next;
        session_lease_end(lease_of(link));
    }
}

static void collect(struct session_lease *lease)
{
    lease->held = take_collect(lease->take);
    lease->has_failed = lease->held == nullptr;
    lease->outcome = lease->take->outcome;
    lease->why = lease->take->why;
    take_free(&lease->take);
    if (lease->held == nullptr)
        return;
    lease->name = lease->held->name;
    list_append(&lease->held->watchers, &lease->on_held.link);
    tasks_soon(&lease->users);
}

static bool has_purpose(struct session_lease *lease, uint64_t now_ms)
{
    bool is_used = lease->users.first != nullptr;

    if (lease->held == nullptr)
        return is_used && !lease->has_failed;
    if (lease->held->is_lost)
        return false;
    held_pause(lease->held, !is_used);
    if (!is_used)
        task_at(&lease->task, lease->held->term.renew_ms);
    return is_used || now_ms < lease->held->term.renew_ms;
}

static void step(struct task *task, uint64_t now_ms)
{
    struct session_lease *lease = OWNER_OF(task, struct session_lease, task);

    if (lease->take != nullptr && lease->take->state == TAKE_DONE)
        collect(lease);
    if (lease->is_over)
        return;
    if (!has_purpose(lease, now_ms))
        session_lease_end(lease);
    else if (member_list_step(&lease->members, task, lease->ttl_ms))
        tasks_soon(&lease->users);
}

static struct session_lease *begin(struct apm2_session *session,
                                   const struct session_lease_need *need)
{
    struct session_lease *lease = mem_new(1, sizeof(*lease));
    uint8_t bytes[SUFFIX_BYTES];
    char suffix[2 * SUFFIX_BYTES + 1];

    *lease = (struct session_lease){.task = {.engine = session->engine, .step = step},
                                    .session = session,
                                    .number = ++session->last_lease_number,
                                    .name = *need->name,
                                    .ttl_ms = need->ttl_ms,
                                    .scope_bytes = need->terms->scope_bytes,
                                    .on_held = {.task = &lease->task}};
    io_random(bytes, sizeof(bytes));
    hex_encode(bytes, sizeof(bytes), suffix);
    size_t kept = (size_t)min_u64(lease->scope_bytes, PREFIX_BYTES_MAX);
    (void)snprintf(lease->name.resource + kept, sizeof(lease->name.resource) - kept, "#%s", suffix);
    const struct take_plan plan = {.options = {.space = lease->name.space,
                                               .resource = lease->name.resource,
                                               .holder = LEASE_LIBRARY_HOLDER,
                                               .ttl_ms = need->ttl_ms,
                                               .is_standalone = true},
                                   .terms = need->terms,
                                   .period_max_ms = RENEW_MAX_MS};
    lease->take = take_start(session, &plan, &lease->task);
    list_append(&session->leases, &lease->link);
    return lease;
}

static bool fits(const struct session_lease *lease, const struct session_lease_need *need)
{
    return lease->ttl_ms == need->ttl_ms && lease->scope_bytes == need->terms->scope_bytes &&
           strcmp(lease->name.space, need->name->space) == 0 &&
           strncmp(lease->name.resource, need->name->resource, lease->scope_bytes) == 0 &&
           (lease->held == nullptr || held_left_ms(lease->held, io_now_ms()) > 0);
}

bool session_lease_join(struct apm2_session *session, const struct session_lease_need *need,
                        struct task *user, struct session_lease_use *use)
{
    struct session_lease *found = nullptr;
    bool has_released = false;

    session_lease_leave(use);
    for (struct list_link *link = session->leases.first, *next; link != nullptr; link = next) {
        struct session_lease *lease = lease_of(link);
        next = link->next;
        if (found == nullptr && fits(lease, need)) {
            found = lease;
        } else if (lease->users.first == nullptr) {
            session_lease_end(lease);
            has_released = true;
        }
    }
    session_lease_share(found != nullptr ? found : begin(session, need), user, use);
    return has_released;
}

void session_lease_share(struct session_lease *lease, struct task *user,
                         struct session_lease_use *ret_use)
{
    if (lease->users.first == nullptr)
        task_soon(&lease->task);
    ret_use->lease = lease;
    ret_use->link.task = user;
    list_append(&lease->users, &ret_use->link.link);
}

void session_lease_leave(struct session_lease_use *use)
{
    struct session_lease *lease = use->lease;
    if (lease == nullptr)
        return;

    use->lease = nullptr;
    list_remove(&use->link.link);
    if (lease->users.first == nullptr)
        task_soon(&lease->task);
    free_if_unused(lease);
}

uint64_t session_lease_ends_ms(const struct session_lease *lease)
{
    return lease->held != nullptr && !lease->held->is_lost ? lease->held->term.ends_ms : 0;
}

bool session_lease_exists(const struct apm2_session *session, uint64_t number)
{
    struct list_link *link = session->leases.first;

    while (link != nullptr && lease_of(link)->number != number)
        link = link->next;
    return link != nullptr;
}
