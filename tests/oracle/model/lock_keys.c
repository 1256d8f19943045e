/* The keys of etcd's locks, and sessions that lose a lease (docs/execution.md, "Keys of locks"). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "tests/oracle/model/attempt.h"

constexpr uint64_t FOR_EVER_MS = (UINT64_C(1) << 53) - 1;

/* What model_check_keys has accepted. */
static struct {
    uint32_t n;
    struct entry {
        struct model_waiter waiter;
        bool takes_over;
    } at[MODEL_ENTRIES_MAX];
} entries;

/* Does the name end with the mark and 16 hex digits? */
static bool ends_with_number(struct span name, const char *mark, uint64_t *ret_number)
{
    const size_t size = strlen(mark);
    char digits[17] = "";

    if (name.size < size + 16 || memcmp(name.data + name.size - 16 - size, mark, size) != 0)
        return false;
    memcpy(digits, name.data + name.size - 16, 16);
    *ret_number = strtoull(digits, nullptr, 16);
    return strspn(digits, "0123456789abcdef") == 16;
}

/* The lock to which a key on this lease belongs, or nothing. */
static struct span lock_of(struct span name, struct span lease)
{
    char ends[2][24];
    uint64_t id;

    if (!ends_with_number(lease, "#etcd/", &id))
        return NO_NAME;
    (void)snprintf(ends[0], sizeof(ends[0]), "/%" PRIx64, id);
    (void)snprintf(ends[1], sizeof(ends[1]), "/%" PRId64, (int64_t)id);
    for (size_t i = 0; i < N_ELEMENTS(ends); i++) {
        const size_t size = strlen(ends[i]);
        if (name.size > size && name.size - size <= EVENT_RESOURCE_MAX &&
            memcmp(name.data + name.size - size, ends[i], size) == 0)
            return span_of(name.data, name.size - size);
    }
    return NO_NAME;
}

static struct model_waiter waiter_for(const struct model *model, uint32_t space,
                                      const struct object_fact *key, const struct key *issuer)
{
    const struct span lock = lock_of(key->name, key->lease);
    const char *holder = mem_printf("etcd:%.*s", (int)(key->name.size - lock.size - 1),
                                    key->name.data + lock.size + 1);
    uint8_t bytes[24];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_u64(&writer, space);
    writer_u64(&writer, key->revision);
    struct hash id =
        hash_tagged("apm2/lock-key/1", (struct span[]){span_of(bytes, writer.size), key->name}, 2);
    id.b[30] = id.b[31] = 0;
    return (struct model_waiter){.space = space,
                                 .asked = {lock, span_of_text(holder), 365 * DAY_MS, key->lease_id},
                                 .id = id,
                                 .issuer = *issuer,
                                 .since_ms = model->time_ms,
                                 .expires_ms = UINT64_MAX,
                                 .key = key->name};
}

/* ---- ends ---- */

void model_note_loss(struct model *model, const struct hash *session_id)
{
    struct model_lease *session = model_lease_by_id(model, session_id);
    uint64_t number;

    if (model->rules >= 7 && session != nullptr &&
        !(span_eq(session->holder, span_of_text("session")) &&
          ends_with_number(session->resource, "#", &number)))
        session->is_last_term = true;
}

void model_delete_key(struct attempt *attempt, const struct model_lease *lease)
{
    struct model *model = attempt->model;
    struct model_object *key = model_object(model, lease->space, lease->key);

    if (key == nullptr || (!hash_is_zero(&lease->key_lease) &&
                           model_lease_by_id(model, &lease->key_lease) == nullptr))
        return;
    const uint64_t seq = DERIVE(attempt, lease->space, ObjectsRemoved, .names = lease->key);
    key->fact.revision = model_revision(model, seq);
    model_note_object(model, OBJECT_IS_DELETED, key, seq);
    REMOVE(model->objects, key);
}

void model_forget_release(struct attempt *attempt)
{
    model_delete_key(attempt, &attempt->released);
    attempt->released = (struct model_lease){.space = 0};
}

static bool is_bound(const struct model *model, uint32_t space, struct span name,
                     const struct hash *lease_id)
{
    const struct model_object *key = model_object(model, space, name);

    return key != nullptr && hash_eq(&key->fact.lease_id, lease_id) &&
           (!hash_is_zero(lease_id) || key->fact.n_changes == 1);
}

static void note_removal(struct attempt *attempt, const struct hash *session)
{
    if (!model_is_session(attempt->model, &attempt->signer, session))
        model_note_loss(attempt->model, session);
}

void model_follow_keys(struct attempt *attempt)
{
    struct model *model = attempt->model;

    for (uint32_t i = model->waiters.n; i-- > 0;) {
        struct model_waiter *waiter = &model->waiters.at[i];
        if (waiter->key.size > 0 &&
            !is_bound(model, waiter->space, waiter->key, &waiter->asked.session)) {
            note_removal(attempt, &waiter->asked.session);
            model_remove_waiter(attempt, waiter);
        }
    }
    EACH (lease, model->leases) {
        if (lease->key.size == 0 || is_bound(model, lease->space, lease->key, &lease->key_lease))
            continue;
        lease->key = NO_NAME;
        if (hash_is_zero(&lease->key_lease))
            continue;
        note_removal(attempt, &lease->key_lease);
        lease->key_lease = (struct hash){{0}};
        lease->has_lost_key = true;
        lease->wants_grace = false;
        lease->grace_ms = 0;
        lease->expires_ms = smaller(lease->expires_ms, model->time_ms);
    }
}

/* ---- stand-ins ---- */

bool model_is_awaited_stand_in(const struct model *model, const struct model_object *object)
{
    EACH (lease, model->leases)
        if (lease->space == object->space && span_eq(lease->key, object->fact.name) &&
            hash_is_zero(&lease->key_lease))
            return model_is_awaited(model, lease->space, lease->resource, true);
    return false;
}

static void make_stand_in(struct attempt *attempt, struct model_lease *lease)
{
    static struct object_edits edits = {.n = 1};
    struct model *model = attempt->model;
    const struct span name = span_of_text(mem_printf("%.*s/#lease", SPAN_ARGS(lease->resource)));
    uint8_t bytes[1024];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    if (model_object(model, lease->space, name) != nullptr ||
        model_type(model, lease->space, name) != nullptr ||
        !model_may(model, signer_needs(attempt, "object/write", name)))
        return;
    attempt->seq = model_next_seq(model, lease->space);
    struct model_object stand_in = model_next_object(attempt, name);
    stand_in.fact.value = lease->holder;
    if (model_store(attempt, stand_in, span_of_text("object/write")) != OUTCOME_APPLIED)
        return;
    edits.list[0] = (struct object_edit){OBJECT_PUT, name, .value = lease->holder};
    object_edits_write(&edits, &writer);
    DERIVE(attempt, lease->space, ObjectsChanged, .changes = span_of(bytes, writer.size));
    model_note_object(model, OBJECT_IS_PUT, &stand_in, attempt->seq);
    lease->key = name;
}

void model_clear_locks(struct attempt *attempt)
{
    static struct object_edits edits;
    struct model *model = attempt->model;
    uint64_t id;

    object_edits_reopen(attempt->payload.ObjectsChanged.changes, &edits);
    for (uint32_t i = 0; i < edits.n && model->rules >= 7 && !model_is_t0(&attempt->signer); i++) {
        const struct span lock = lock_of(edits.list[i].name, edits.list[i].lease);
        struct model_lease *lease = model_lease(model, attempt->space, lock);
        if (edits.list[i].action != OBJECT_PUT || lease == nullptr ||
            !model_may(model, signer_needs(attempt, "lease/issue", lock)))
            continue;
        const struct model_lease *session = model_lease_by_id(model, &lease->session);
        if (model_is_lost(model, lease))
            model_expire_lease(attempt, lease);
        else if (lease->key.size == 0 && !model_is_awaited(model, attempt->space, lock, false) &&
                 (session == nullptr || !ends_with_number(session->resource, "#etcd/", &id)))
            make_stand_in(attempt, lease);
    }
}

/* ---- new keys ---- */

bool model_may_put_key(const struct attempt *attempt, const struct object_edit *put)
{
    const struct span lock = lock_of(put->name, put->lease);

    return attempt->model->rules < 7 || lock.size == 0 ||
           model_may(attempt->model, signer_needs(attempt, "lease/issue", lock)) ||
           !model_may(attempt->model, signer_needs(attempt, "object/write", lock));
}

static bool has_entered(const struct model *model, uint32_t space, const struct object_fact *put)
{
    bool is_found = false;

    EACH (waiter, model->waiters)
        is_found |= waiter->space == space && span_eq(waiter->key, put->name);
    EACH (lease, model->leases)
        is_found |= lease->space == space && span_eq(lease->key, put->name);
    return is_found && is_bound(model, space, put->name, &put->lease_id);
}

static bool may_take_over(const struct model_lease *lease, const struct model_waiter *waiter)
{
    EACH (entry, entries)
        if (entry->takes_over && span_eq(entry->waiter.asked.resource, waiter->asked.resource))
            return false;
    return lease != nullptr && lease->key.size == 0 && !lease->is_last_term &&
           hash_eq(&lease->session, &waiter->asked.session);
}

static enum outcome check_key(struct attempt *attempt, const struct object_fact *put)
{
    const struct model *model = attempt->model;
    struct entry entry = {.waiter = waiter_for(model, attempt->space, put, &attempt->signer)};
    const struct span lock = entry.waiter.asked.resource;
    const struct model_lease *lease = model_lease(model, attempt->space, lock);
    const bool is_new = model_object(model, attempt->space, put->name) == nullptr;

    if (!model_is_session(model, &attempt->signer, &put->lease_id))
        return OUTCOME_LEASE_NO_SESSION;
    entry.takes_over = may_take_over(lease, &entry.waiter);
    if (entry.takes_over)
        REQUIRE(model_check_ttl(model, signer_needs(attempt, "lease/issue", lock), 365 * DAY_MS,
                                &put->lease_id));
    else if (model_is_awaited(model, attempt->space, lock, false) ||
             (lease != nullptr && (lease->key.size == 0 || !is_new)) ||
             (!is_new && model_is_awaited(model, attempt->space, lock, true)))
        return OUTCOME_LEASE_CONFLICT;
    else
        REQUIRE(model_check_waiter(attempt, &entry.waiter, entries.n));
    *APPEND(entries) = entry;
    return OUTCOME_APPLIED;
}

enum outcome model_check_keys(struct attempt *attempt, const struct object_fact *puts, uint32_t n)
{
    const struct model *model = attempt->model;

    entries.n = 0;
    for (const struct object_fact *put = puts; put < puts + n && model->rules >= 7; put++) {
        const struct span lock = lock_of(put->name, put->lease);
        if (lock.size > 0 && !has_entered(model, attempt->space, put) &&
            model_may(model, signer_needs(attempt, "lease/issue", lock)))
            REQUIRE(check_key(attempt, put));
    }
    return OUTCOME_APPLIED;
}

void model_give_to_key(struct model *model, struct model_lease *lease, struct span key)
{
    lease->key = key;
    lease->key_lease = lease->session;
    lease->unclaimed_ttl_ms = 0;
    lease->renewed_ms = model->time_ms;
    lease->expires_ms = FOR_EVER_MS;
}

void model_enter_keys(struct attempt *attempt)
{
    struct model *model = attempt->model;

    EACH (entry, entries) {
        const struct payload_LeaseIssued *asked = &entry->waiter.asked;
        if (!entry->takes_over) {
            model_add_waiter(attempt, &entry->waiter);
            continue;
        }
        model_limit_session(model, signer_needs(attempt, "lease/issue", asked->resource),
                            asked->ttl_ms, &asked->session);
        model_give_to_key(model, model_lease(model, attempt->space, asked->resource),
                          entry->waiter.key);
    }
}

/* ---- the first block of rules 7 ---- */

static void let_run_out(struct model *model, struct model_lease *lease)
{
    if (lease == nullptr || lease->is_last_term || model_is_lost(model, lease))
        return;
    const struct model_lease *session = model_lease_by_id(model, &lease->session);
    lease->is_last_term = true;
    lease->expires_ms =
        larger(model->time_ms,
               smaller(lease->expires_ms, session != nullptr ? session->expires_ms : UINT64_MAX));
    lease->renewed_ms = smaller(lease->renewed_ms, lease->expires_ms);
    model_note_loss(model, &lease->session);
}

static void adopt(struct attempt *attempt, const struct model_object *key)
{
    struct model *model = attempt->model;
    const struct span lock = lock_of(key->fact.name, key->fact.lease);
    const struct model_lease *session = model_lease_by_id(model, &key->fact.lease_id);

    if (lock.size == 0 || session == nullptr || key->type_prefix.size > 0)
        return;
    const struct model_need need = {model_newest_key(model, &session->issuer), key->space,
                                    span_of_text("lease/issue"), lock};
    if (!model_may(model, need) || !model_is_session(model, &need.key, &session->id))
        return;
    struct model_waiter waiter = waiter_for(model, key->space, &key->fact, &need.key);
    waiter.payer = model_payer_of_waiter(model, &waiter);
    if (!model_has_room_for_waiter(model, waiter.payer, 0)) {
        model_note_loss(model, &session->id);
        return;
    }
    model_add_waiter(attempt, &waiter);
    let_run_out(model, model_lease(model, key->space, lock));
}

void model_adopt_keys(struct attempt *attempt)
{
    for (uint32_t space = 0; space < attempt->model->spaces.n; space++)
        EACH (object, attempt->model->objects)
            if (object->space == space)
                adopt(attempt, object);
}
