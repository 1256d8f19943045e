#include "common/platform/db/db_group.h"

#include "common/pure/base/must.h"

static void on_up(void *context)
{
    const struct db_member *member = context;
    if (member->role.on_up != nullptr)
        member->role.on_up(member->role.context);
}

static void on_down(void *context, enum apm_err err)
{
    const struct db_member *member = context;
    if (member->role.on_down != nullptr)
        member->role.on_down(member->role.context, err);
}

static void on_failed(void *context, enum apm_err err, const char *detail)
{
    const struct db_member *member = context;
    struct db_finding *finding = &member->group->checkup.finding;
    struct db_symptoms symptoms;

    if (member->group->failure == APM_OK && db_has_symptoms(member->db, 0, &symptoms)) {
        *finding = (struct db_finding){.cause = symptoms.known};
        memcpy(finding->detail, symptoms.detail, sizeof(finding->detail));
    }
    db_group_fail(member->group, err, detail);
}

void db_group_init(struct db_group *group, const struct db_setup *setup)
{
    *group = (struct db_group){.setup = *setup};
    db_checkup_init(&group->checkup, setup);
}

struct db *db_group_add(struct db_group *group, const struct db_role *role)
{
    MUST(group->n < DB_GROUP_MAX);
    struct db_member *member = &group->members[group->n];
    struct db_setup setup = group->setup;

    setup.fence = group->n == 0 ? setup.service : nullptr;
    setup.schema_max = DB_SCHEMA_MAX;
    setup.birth_us = &group->birth_us;
    setup.plans_once = role->plans_once;
    setup.seed += group->n;
    setup.context = member;
    setup.on_up = on_up;
    setup.on_down = on_down;
    setup.on_failed = on_failed;
    *member = (struct db_member){.group = group, .role = *role, .db = db_new(&setup)};
    group->n++;
    return member->db;
}

void db_group_release(struct db_group *group)
{
    db_group_detach(group);
    for (uint32_t i = 0; i < group->n; i++)
        db_destroy(&group->members[i].db);
    group->n = 0;
    db_checkup_release(&group->checkup);
}

void db_group_fail(struct db_group *group, enum apm_err err, const char *detail)
{
    if (group->failure != APM_OK)
        return;
    group->failure = err;
    group->setup.on_failed(group->setup.context, err, detail);
}

/* NULL: all are up. */
static const struct db *first_down(const struct db_group *group)
{
    for (uint32_t i = 0; i < group->n; i++)
        if (!db_is_up(group->members[i].db))
            return group->members[i].db;
    return nullptr;
}

bool db_group_is_up(const struct db_group *group)
{
    return group->failure == APM_OK && first_down(group) == nullptr;
}

const char *db_group_detail(const struct db_group *group)
{
    const struct db *down = first_down(group);
    return down != nullptr ? db_detail(down) : "";
}

const struct db_finding *db_group_finding(const struct db_group *group)
{
    return &group->checkup.finding;
}

/* The first connection in trouble speaks for the group. */
static void check_up(void *arg, uint64_t now_ms)
{
    struct db_group *group = arg;
    struct db_symptoms symptoms;
    bool has_symptoms = false;

    if (group->failure != APM_OK)
        return;
    for (uint32_t i = 0; i < group->n && !has_symptoms; i++)
        has_symptoms = db_has_symptoms(group->members[i].db, now_ms, &symptoms);
    db_checkup_turn(&group->checkup, has_symptoms ? &symptoms : nullptr, now_ms);
}

void db_group_attach(struct db_group *group, struct loop *loop)
{
    for (uint32_t i = 0; i < group->n; i++)
        db_watch_start(&group->members[i].watch, group->members[i].db, loop);
    group->loop = loop;
    loop_add_hook(loop, (struct loop_hook){check_up, nullptr, group});
}

void db_group_detach(struct db_group *group)
{
    for (uint32_t i = 0; i < group->n; i++)
        db_watch_stop(&group->members[i].watch);
    if (group->loop != nullptr)
        loop_remove_hook(group->loop, group);
    group->loop = nullptr;
}

size_t db_group_poll(const struct db_group *group, struct pollfd fds[DB_GROUP_MAX])
{
    size_t n = 0;
    for (uint32_t i = 0; i < group->n && group->failure == APM_OK; i++) {
        const struct db *db = group->members[i].db;
        if (db_fd(db) >= 0)
            fds[n++] = (struct pollfd){.fd = db_fd(db), .events = db_events(db)};
    }
    return n;
}

void db_group_ready(struct db_group *group, uint64_t now_ms)
{
    for (uint32_t i = 0; i < group->n && group->failure == APM_OK; i++)
        db_ready(group->members[i].db, now_ms);
    check_up(group, now_ms);
}

uint64_t db_group_deadline_ms(const struct db_group *group)
{
    uint64_t soonest = UINT64_MAX;
    for (uint32_t i = 0; i < group->n && group->failure == APM_OK; i++) {
        uint64_t deadline_ms = db_deadline_ms(group->members[i].db);
        soonest = deadline_ms < soonest ? deadline_ms : soonest;
    }
    return soonest;
}
