#include "services/cli/ops/approval/policy_form.h"

#include "common/platform/schema/definition_file.h"
#include "common/platform/schema/policy_json.h"

enum apm_err policy_form_build(const struct policy_form *form, struct definition **ret_definition,
                               struct error_detail *ret_detail)
{
    const struct definition_options options = {
        .approvers = form->keys,
        .n_approvers = form->n,
        .groups = policy_form_has_groups(form) ? form->groups : nullptr,
        .need = form->need,
        .expires_ms = form->expires_ms,
        .sorts_approvers = true,
        .veto = form->bars_veto ? CHOICE_BARRED : CHOICE_ALLOWED,
        .own_member = form->bars_own_member ? CHOICE_BARRED : CHOICE_ALLOWED,
    };

    return definition_load("adjudication", &options, ret_definition, ret_detail);
}

bool policy_form_of(const struct definition *definition, struct policy_form *ret_form)
{
    const struct definition_approvers approvers = definition_approvers(definition);
    struct policy_form form = {.need = approvers.need,
                               .bars_veto = approvers.bars_veto,
                               .bars_own_member = approvers.bars_own_member,
                               .n = approvers.n_keys};
    struct definition *rebuilt = nullptr;

    if (approvers.need == 0)
        return false;
    form.expires_ms = policy_expiry_ms(definition);
    memcpy(form.keys, approvers.keys, form.n * sizeof(struct key));
    for (uint32_t i = 0; i < form.n && approvers.n_groups > 0; i++)
        form.groups[i] = joint_name_of(definition_approver_group(definition, i));
    if (policy_form_build(&form, &rebuilt, &(struct error_detail){""}) != APM_OK)
        return false;
    json_t *given = definition_json(definition), *expected = definition_json(rebuilt);
    (void)json_object_del(given, "retired");
    const bool is_same = json_equal(given, expected) != 0;
    json_decref(given);
    json_decref(expected);
    definition_free(rebuilt);
    if (is_same)
        *ret_form = form;
    return is_same;
}

struct duration_text policy_form_expiry(const struct policy_form *form)
{
    return duration_exactly(form->expires_ms);
}
