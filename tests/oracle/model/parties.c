/* Who acted: the records that say so, and what the state may tell (docs/execution.md, "Parties").
 */
#include "common/platform/os/mem.h"
#include "tests/oracle/model/promises.h"

static struct span subject_of(const struct model_capability *login)
{
    const uint8_t *end = memchr(login->login_name.data, '(', login->login_name.size);

    return span_of(login->login_name.data, (size_t)(end - login->login_name.data) - 1);
}

static struct model_party party_now(const struct attempt *attempt)
{
    const struct model *model = attempt->model;
    struct span subject = NO_NAME;

    EACH (part, model->capabilities)
        if (part->space == attempt->space && part->login_name.size > 0 && part->state == ROW_LIVE &&
            key_eq(&part->subject, &attempt->signer))
            subject = subject_of(part);
    return (struct model_party){
        attempt->signer, model_member_of_key(model, attempt->space, &attempt->signer), subject};
}

void model_name_step(struct attempt *attempt)
{
    const struct model_party party = party_now(attempt);

    if (attempt->model->rules >= 6 &&
        (model_is_joint(attempt->model, attempt->space) || party.login.size > 0))
        DERIVE(attempt, attempt->space, SignerNamed, party.key, party.member, .login = party.login);
}

void model_name_login(struct attempt *attempt, const struct model_lease *lease)
{
    const struct model_capability *payer = &attempt->model->capabilities.at[lease->payer];

    if (attempt->model->rules >= 6 && payer->login_name.size > 0)
        DERIVE(attempt, lease->space, SignerNamed, lease->issuer,
               model_member_of(attempt->model, lease->payer), .login = subject_of(payer));
}

void model_name_t0(struct attempt *attempt)
{
    const struct span keys = attempt->model->parameters.t0_keys;
    const struct span approvals = attempt->payload.RootActsApproved.approvals;
    uint8_t signers[16 * sizeof(struct key)];
    size_t size = 0;

    for (size_t key = 0; key < keys.size; key += sizeof(struct key)) {
        for (size_t at = 0; at < approvals.size; at += 96) {
            if (memcmp(approvals.data + at, keys.data + key, sizeof(struct key)) != 0)
                continue;
            memcpy(signers + size, keys.data + key, sizeof(struct key));
            size += sizeof(struct key);
        }
    }
    if (attempt->model->rules >= 6)
        DERIVE(attempt, attempt->space, SignerNamed, attempt->signer,
               .signers = span_of(signers, size));
}

void model_note_author(const struct attempt *attempt, struct model_object *object)
{
    const bool is_kept =
        attempt->model->rules >= 6 &&
        (object->type_prefix.size > 0 || model_is_joint(attempt->model, object->space));

    object->author = is_kept ? party_now(attempt) : (struct model_party){.key = {{0}}};
}

void model_note_voter(const struct attempt *attempt, struct model_object *object, uint32_t approver)
{
    if (attempt->model->rules < 6 || approver >= DEFINITION_APPROVERS_MAX)
        return;
    struct model_party *voters = mem_new(DEFINITION_APPROVERS_MAX, sizeof(*voters));
    if (object->voters != nullptr)
        memcpy(voters, object->voters, DEFINITION_APPROVERS_MAX * sizeof(*voters));
    voters[approver] = party_now(attempt);
    object->voters = voters;
}

void model_note_signing(struct attempt *attempt)
{
    struct model *model = attempt->model;
    struct model_signing *signing = mem_new(1, sizeof(*signing));

    *signing =
        (struct model_signing){model->signings, attempt->space, model->height, party_now(attempt)};
    model->signings = signing;
    const struct span member = signing->party.member;
    if (promises_apply(attempt) && member.size > 0 &&
        !span_eq(member, model->parameters.companies->of_key(&attempt->signer)))
        promise_break(attempt, PROMISE_party, "counts as an act of %.*s", SPAN_ARGS(member));
}
