#include "services/cli/ops/approval/policy_grant.h"

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/schema/policy_capability.h"
#include "services/cli/ops/approval/policy_change.h"
#include "services/cli/ops/approval/policy_voters.h"
#include "services/cli/ops/cluster/capability_row.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/submit/actor_key.h"
#include "services/cli/ops/submit/grantee.h"

enum apm_err policy_requesters_read(struct word_list texts,
                                    struct policy_requesters *ret_requesters,
                                    struct command_error *ret_error)
{
    ret_requesters->n = 0;
    for (uint32_t i = 0; i < texts.n; i++) {
        if (ret_requesters->n == POLICY_REQUESTERS_MAX)
            return command_fail(ret_error, APM_ERR_USAGE, "--requester: at most %u at a time",
                                POLICY_REQUESTERS_MAX);
        if (actor_key_read(named_key_text(texts.list[i]), "--requester",
                           &ret_requesters->keys[ret_requesters->n++], ret_error) != APM_OK)
            return ret_error->err;
    }
    return APM_OK;
}

/* Those of the steps that create a request, and of the steps that only its creator may take. */
static json_t *requester_rights(const struct definition *definition)
{
    json_t *rights = json_array(), *seen = json_object();

    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        const char *right = (const char *)step.right.data;
        bool is_theirs = step.is_creator_only || (step.from & DEFINITION_BIT(DEFINITION_NONE)) != 0;
        if (!is_theirs || step.needs_approval ||
            json_object_getn(seen, right, step.right.size) != nullptr)
            continue;
        (void)json_object_setn_new(seen, right, step.right.size, json_true());
        (void)json_array_append_new(rights, json_stringn(right, step.right.size));
    }
    json_decref(seen);
    return rights;
}

struct role {
    const char *name;
    json_t *rights;
    json_t *granted;
    const struct policy_people *people;
};

/* Reads the key again from where it was named, with what else its file holds. */
static bool find_grantee(const struct policy_people *people, const struct key *key,
                         struct grantee *ret_grantee)
{
    const struct word_list lists[] = {people->approvers, people->requesters, people->reinstated};

    for (const struct word_list *texts = lists; texts < lists + N_ELEMENTS(lists); texts++)
        for (uint32_t i = 0; i < texts->n; i++)
            if (actor_key_read_all(named_key_text(texts->list[i]), nullptr, ret_grantee,
                                   &(struct command_error){0}) == APM_OK &&
                key_eq(&ret_grantee->pair.public_key, key))
                return true;
    return false;
}

static enum apm_err send_grant(struct submitter *submitter, const struct policy_people *people,
                               const struct key *key, json_t *payload, struct command_error *error)
{
    const char *space = submitter->target.space;
    const struct grantor *grantor =
        &(struct grantor){submitter, .space = space != nullptr ? space : NAMESPACE_KERNEL};
    enum apm_err err = submit_event(submitter, "CapabilityGranted", json_copy(payload), error);
    struct grantee grantee;

    if (err != APM_OK && submitter->code == OUTCOME_KEY_NO_CONSENT &&
        find_grantee(people, key, &grantee) &&
        (joint_name_is_set(&grantee.consent.member) || grantee_sign_consent(&grantee, grantor))) {
        json_t *enrolment = json_copy(payload);
        const char *type = grantee_add_consent(&grantee, grantor, enrolment);
        err = submit_event(submitter, type, enrolment, error);
    }
    sign_pair_wipe(&grantee.pair);
    return err;
}

/* In a joint namespace the id is one that is reserved for the grantor's member. Earlier versions
 * chose the plain id there too. If the member has that one, it stays, so that a repeated command
 * grants nothing twice. */
static void reserve_id(const struct grantor *grantor, struct policy_capability_id *id)
{
    const struct joint_name own = grantor_find_member(grantor, nullptr);

    if (!joint_name_is_set(&own))
        return;
    json_t *taken = capability_row(&grantor->submitter->target, grantor->space, id->text, nullptr);
    if (strcmp(json_text(taken, "member"), own.text) != 0 ||
        strcmp(json_text(taken, "state"), "live") != 0)
        *id = policy_capability_reserved(id, &own);
    json_decref(taken);
}

static enum apm_err grant(struct schema_change *change, const struct role *role,
                          const struct key *key, struct command_error *error)
{
    struct submitter *submitter = &change->submitter;
    const char *space = submitter->target.space;
    const struct grantor grantor = {submitter,
                                    .space = space != nullptr ? space : NAMESPACE_KERNEL};
    struct policy_capability_id id =
        policy_capability_id(role->name, key, log_text(change->prefix));
    char subject[ACTOR_KEY_TEXT];

    actor_key_text(key, subject);
    reserve_id(&grantor, &id);
    json_t *payload = json_pack("{s:s, s:s, s:O, s:s}", "capability_id", id.text, "subject",
                                subject, "rights", role->rights, "resource_prefix", change->prefix);
    const enum apm_err err = send_grant(submitter, role->people, key, payload, error);
    json_decref(payload);
    if (err == APM_OK)
        (void)json_array_append_new(role->granted,
                                    json_pack("{s:s, s:s, s:s}", "capability", id.text, "subject",
                                              subject, "role", role->name));
    if (err == APM_OK || change->submitter.code == OUTCOME_CAPABILITY_EXISTS) {
        *error = (struct command_error){0};
        return APM_OK;
    }
    const struct command_error cause = *error;
    (void)command_fail(error, err,
                       "the policy is in force, but its %s %s got no capability: %.600s",
                       role->name, subject, cause.message);
    error->outcome = cause.outcome;
    command_advise(error, ABOUT_POLICY_GRANT, nullptr);
    return err;
}

/* The key that has this voter's seat now. A former one may have been stolen. */
static struct key holder_of(const json_t *voter)
{
    struct key key = {{0}};

    (void)hex_decode(policy_current_key(voter), sizeof(key.b), key.b);
    return key;
}

/* The first one that has this listed or current key. nullptr: there is none. */
static const json_t *find_voter(const json_t *voters, const struct key *key)
{
    char hex[ACTOR_KEY_TEXT];

    actor_key_text(key, hex);
    for (size_t i = 0; i < json_array_size(voters); i++) {
        const json_t *voter = json_array_get(voters, i);
        if (strcmp(json_text(voter, "key"), hex) == 0 ||
            strcmp(policy_current_key(voter), hex) == 0)
            return voter;
    }
    return nullptr;
}

/* The id of a policy's capability is derived from a key, so after a rotation a repeated grant would
 * have another id and succeed. */
static bool has_brought_capability(const json_t *voter)
{
    const char *id = json_text(voter, "capability");

    return json_flag(voter, "rotated") &&
           (id[0] == JOINT_ID_MARK ||
            strncmp(id, POLICY_APPROVER_ROLE, strlen(POLICY_APPROVER_ROLE)) == 0);
}

static enum apm_err grant_voter(struct schema_change *change, const struct role *role,
                                const json_t *voter, struct command_error *error)
{
    const struct key holder = holder_of(voter);

    return has_brought_capability(voter) ? APM_OK : grant(change, role, &holder, error);
}

static enum apm_err reinstate(struct schema_change *change, const struct role *role,
                              const json_t *voters, struct command_error *error)
{
    const struct word_list texts = role->people->reinstated;
    struct key key;

    for (uint32_t i = 0; i < texts.n; i++) {
        if (actor_key_read(texts.list[i], "--reinstate", &key, error) != APM_OK)
            return error->err;
        const json_t *voter = find_voter(voters, &key);
        if (voter == nullptr)
            return command_fail(
                error, APM_ERR_USAGE,
                "--reinstate: the policy does not list this key; a new approver needs --approver");
        if (grant_voter(change, role, voter, error) != APM_OK)
            return error->err;
    }
    return APM_OK;
}

/* A deployment that repeats its command must not bring back an approver who has left. */
static enum apm_err grant_approvers(struct schema_change *change, const struct role *role,
                                    const json_t *voters, struct command_error *error)
{
    enum apm_err err = APM_OK;

    for (size_t i = 0; err == APM_OK && i < json_array_size(voters); i++) {
        const json_t *voter = json_array_get(voters, i);
        const struct key holder = holder_of(voter);
        const json_t *first = find_voter(voters, &holder);
        if (first != voter)
            tell_warning("warning: %s and %s are keys of one approver, who has one vote",
                         key_label_of(first).text, key_label_of(voter).text);
        else if (!json_flag(voter, "revoked"))
            err = grant_voter(change, role, voter, error);
        else
            tell_note("note: %s stays revoked; --reinstate KEY gives the vote back",
                      key_label_of(voter).text);
    }
    return err;
}

typedef enum apm_err voters_fn(struct schema_change *change, const struct role *role,
                               const json_t *voters, struct command_error *error);

/* Calls `act` with the voters as they stand now. */
static enum apm_err with_voters(struct schema_change *change, const struct role *role,
                                voters_fn *act, struct command_error *error)
{
    json_t *policy = nullptr;
    enum apm_err err = policy_standing(change, &policy, error);

    if (err == APM_OK)
        err = act(change, role, json_object_get(policy, "voters"), error);
    json_decref(policy);
    return err;
}

/* An approver's new key votes with the capability that its old one got. */
static bool is_seat(const json_t *voters, const char *id)
{
    for (size_t i = 0; i < json_array_size(voters); i++)
        if (strcmp(json_text(json_array_get(voters, i), "capability"), id) == 0)
            return true;
    return false;
}

/* A key that the policy no longer lists would otherwise go on reading its requests. */
static enum apm_err revoke_unlisted(struct schema_change *change, struct command_error *error)
{
    struct submitter *submitter = &change->submitter;
    const char *space = submitter->target.space;
    const struct grantor grantor = {submitter,
                                    .space = space != nullptr ? space : NAMESPACE_KERNEL};
    const struct definition_approvers before = definition_approvers(change->present);
    json_t *policy = nullptr;
    enum apm_err err = policy_standing(change, &policy, error);

    for (const struct key *key = before.keys; err == APM_OK && key < before.keys + before.n_keys;
         key++) {
        struct policy_capability_id id =
            policy_capability_id(POLICY_APPROVER_ROLE, key, log_text(change->prefix));
        reserve_id(&grantor, &id);
        if (definition_find_approver(change->wanted, key) != DEFINITION_UNKNOWN ||
            is_seat(json_object_get(policy, "voters"), id.text))
            continue;
        json_t *row = capability_row(&submitter->target, space, id.text, error);
        const bool is_live = strcmp(json_text(row, "state"), "live") == 0;
        json_decref(row);
        err = is_live ? submit_event(submitter, "CapabilityRevoked",
                                     json_pack("{s:s}", "capability_id", id.text), error)
                      : error->err;
        if (err != APM_OK)
            command_hint(error,
                         "the policy is in force, but a former approver still reads its requests: "
                         "apm2 capability revoke %s",
                         id.text);
    }
    json_decref(policy);
    return err;
}

enum apm_err policy_grant(struct schema_change *change, const struct policy_people *people,
                          json_t *granted, struct command_error *ret_error)
{
    const struct role approver = {POLICY_APPROVER_ROLE, json_pack("[s]", POLICY_APPROVER_RIGHT),
                                  granted, people};
    const struct role requester = {"requester", requester_rights(change->wanted), granted, people};
    enum apm_err err = APM_OK;

    if (people->reinstated.n > 0)
        err = with_voters(change, &approver, reinstate, ret_error);
    if (err == APM_OK && people->approvers.n > 0)
        err = with_voters(change, &approver, grant_approvers, ret_error);
    for (uint32_t i = 0; err == APM_OK && i < people->requester_keys.n; i++)
        err = grant(change, &requester, &people->requester_keys.keys[i], ret_error);
    if (err == APM_OK && change->present != nullptr && people->approvers.n > 0)
        err = revoke_unlisted(change, ret_error);
    json_decref(approver.rights);
    json_decref(requester.rights);
    return err;
}
