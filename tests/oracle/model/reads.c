#include "tests/oracle/model/reads.h"

#include <stdio.h>

#include "tests/oracle/model/attempt.h"

static bool is_held_by(const struct model_capability *capability, const struct key *key,
                       uint32_t space)
{
    return model_allows(capability, (struct model_need){*key, .space = space});
}

static bool is_grant_of_t0(const struct model *model, const struct model_capability *capability)
{
    return capability->depth == 1 && model_is_joint(model, capability->space);
}

static bool holds_grant_of_t0(const struct model *model, const struct key *key, uint32_t space)
{
    EACH (capability, model->capabilities)
        if (is_held_by(capability, key, space) && is_grant_of_t0(model, capability))
            return true;
    return false;
}

static bool is_reader(const struct model *model, const struct model_read *read,
                      const struct key *key)
{
    const struct key newest = model_newest_key(model, key);

    return key_eq(&newest, &read->reader);
}

/* Does the range end before the first name that comes after all names with this prefix? */
static bool ends_within(struct span to, struct span prefix)
{
    while (prefix.size > 0 && prefix.data[prefix.size - 1] == '~')
        prefix.size--;
    if (prefix.size == 0 || to.size == 0)
        return prefix.size == 0;
    const size_t last = prefix.size - 1;
    return span_order(to, prefix) < 0 || span_begins(to, prefix) ||
           (to.size == prefix.size && span_begins(to, span_of(prefix.data, last)) &&
            to.data[last] == prefix.data[last] + 1);
}

/* What one prefix of the reader allows of the names, the range or the type. */
static bool is_within(const struct model_read *read, struct span prefix)
{
    if (read->kind == READS_RANGE)
        return span_order(prefix, read->name) <= 0 && ends_within(read->to, prefix);
    return span_begins(read->name, prefix) ||
           (read->kind == READS_TYPE && span_begins(prefix, read->name));
}

static bool has_prefix_for(const struct model *model, const struct model_read *reader,
                           struct model_read part)
{
    EACH (capability, model->capabilities)
        if (is_held_by(capability, &reader->reader, reader->space) &&
            is_within(&part, capability->prefix))
            return true;
    return false;
}

static bool has_prefixes_for_parts(const struct model *model, const struct model_read *read)
{
    for (uint32_t i = 0; i < read->n_parts; i++)
        if (!has_prefix_for(model, read, read->parts[i]))
            return false;
    return true;
}

static bool is_below_reader(const struct model *model, const struct model_read *read, uint32_t at)
{
    while (!is_held_by(&model->capabilities.at[at], &read->reader, read->space)) {
        if (!model_has_parent(model, at))
            return false;
        at = model->capabilities.at[at].parent;
    }
    return true;
}

static bool sees_capability(const struct model *model, const struct model_read *read)
{
    const struct model_capability *wanted = model_capability(model, read->space, read->name);

    if (wanted == nullptr)
        return false;
    const uint32_t index = INDEX(model->capabilities, wanted);
    EACH (own, model->capabilities)
        if (is_held_by(own, &read->reader, read->space) &&
            model_descends(model, INDEX(model->capabilities, own), index))
            return true;
    return is_below_reader(model, read, index) || is_reader(model, read, &wanted->subject) ||
           is_reader(model, read, &wanted->granter) ||
           (is_grant_of_t0(model, wanted) && holds_grant_of_t0(model, &read->reader, read->space));
}

static bool sees_key(const struct model *model, const struct model_read *read)
{
    const struct key newest = model_newest_key(model, &read->other);

    EACH (capability, model->capabilities) {
        const bool is_its_login =
            capability->login_name.size > 0 && key_eq(&capability->subject, &read->other) &&
            model_capability(model, read->space, capability->id) == capability;
        if ((is_its_login || is_held_by(capability, &newest, read->space)) &&
            has_prefix_for(model, read,
                           (struct model_read){READS_TYPE, .name = capability->prefix}))
            return true;
    }
    return holds_grant_of_t0(model, &newest, read->space) &&
           holds_grant_of_t0(model, &read->reader, read->space);
}

static bool may_read_by_prefix(const struct model *model, const struct model_read *read)
{
    const bool is_in_file = holds_grant_of_t0(model, &read->reader, read->space);
    const struct model_lease *lease =
        read->kind == READS_LEASE ? model_lease(model, read->space, read->name) : nullptr;

    switch (read->kind) {
    case READS_ACTIVITY:
        return true;
    case READS_CONSORTIUM:
        return is_in_file;
    case READS_NAME:
    case READS_RANGE:
    case READS_LEASE:
        return has_prefix_for(model, read, *read) ||
               (lease != nullptr && is_reader(model, read, &lease->issuer));
    case READS_TYPE:
        return has_prefix_for(model, read, *read) || (read->is_of_t0 && is_in_file);
    case READS_CAPABILITY:
        return sees_capability(model, read);
    case READS_KEY:
        return sees_key(model, read) || (read->is_of_t0 && is_in_file);
    case READS_ROOM:
        return is_reader(model, read, &read->other);
    case READS_REFUSAL:
        return has_prefixes_for_parts(model, read);
    case READS_RECORD:
        return (read->n_parts > 0 && has_prefixes_for_parts(model, read)) ||
               is_reader(model, read, &read->other) || (read->is_of_t0 && is_in_file);
    case READS_EVERYTHING:
    case READS_CLUSTER:
    case READ_KINDS:
        break;
    }
    return false;
}

bool model_limits_reads(const struct model *model, uint32_t space)
{
    return model->parameters.rules_version >= 7 ||
           (space != MODEL_NONE && model->spaces.at[space].reads_by_prefix);
}

bool model_may_read(const struct model *model, struct model_read read)
{
    const bool holds_here = model_may(model, (struct model_need){read.reader, .space = read.space});
    bool holds_any = false;

    for (uint32_t space = 0; space < model->spaces.n; space++)
        holds_any |= model_may(model, (struct model_need){read.reader, .space = space});
    if (read.space == MODEL_NONE)
        return holds_any;
    if (read.kind == READS_CLUSTER || !model_limits_reads(model, read.space))
        return model->parameters.reads_open && model->parameters.rules_version < 7 ? holds_any
                                                                                   : holds_here;
    return holds_here && (has_prefix_for(model, &read, (struct model_read){.kind = READS_NAME}) ||
                          may_read_by_prefix(model, &read));
}

enum outcome model_choose_reads(struct attempt *attempt)
{
    if (!model_is_t0(&attempt->signer))
        return OUTCOME_NO_RIGHT;
    if (attempt->model->rules >= 7 && !attempt->payload.ReadsChosen.by_prefix)
        return OUTCOME_BAD_PAYLOAD;
    attempt->model->spaces.at[attempt->space].reads_by_prefix =
        attempt->payload.ReadsChosen.by_prefix != 0;
    return OUTCOME_APPLIED;
}

bool model_may_pass_on(const struct model *model, struct span whole, struct span part)
{
    char text[EVENT_LIST_MAX * (ID_BYTES_MAX + 1) + 16];

    (void)snprintf(text, sizeof(text), "%.*s%s", SPAN_ARGS(whole),
                   model->rules >= 6 ? " gateway/read" : "");
    return model_rights_cover(span_of_text(text), part);
}
