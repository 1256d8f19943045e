#include "services/consensus/authority/saved/state_codec.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/governance/limit.h"
#include "services/consensus/authority/governance/observations.h"
#include "services/consensus/authority/state/token.h"

CODEC_COVERS(struct authority, 22600);
CODEC_COVERS(struct tokens, 33320);
CODEC_COVERS(struct ledger_head, 2176);

static void rules_codec(struct codec *codec, struct authority *authority)
{
    codec_u64(codec, &authority->rules);
    (void)codec_expect(codec, authority->rules <= rules_known,
                       "it follows newer rules than this program knows");
    codec_u64(codec, &authority->parameters.rules_version);
    codec_u64(codec, &authority->parameters.reads_open);
    codec_u64(codec, &authority->n_parameter_changes);
    codec_u64(codec, &authority->wall_clocks);
    if (authority->rules >= RULES_PREFIX_READS)
        codec_u64(codec, &authority->prefix_reads);
}

static void limit_codec(struct codec *codec, enum limit limit, uint32_t *value)
{
    uint32_t saved = *value;

    codec_count(codec, &saved, limit_info(limit)->highest);
    if (codec_expect(codec, saved >= *value, "a limit is below that of genesis") &&
        codec_loads(codec))
        *value = saved;
}

/* Under older rules they are those of genesis. */
static void limits_codec(struct codec *codec, struct authority *authority)
{
    if (authority->rules < RULES_LIMITS)
        return;
    limit_codec(codec, LIMIT_leases_max, &authority->limits.leases);
    limit_codec(codec, LIMIT_capabilities_max, &authority->limits.capabilities);
    limit_codec(codec, LIMIT_actors_max, &authority->limits.actors);
    limit_codec(codec, LIMIT_objects_max, &authority->limits.objects);
    limit_codec(codec, LIMIT_object_cells_max, &authority->limits.object_cells);
    if (codec_loads(codec))
        limit_apply(authority);
}

static void spaces_codec(struct codec *codec, struct authority *authority)
{
    codec_count(codec, &authority->n_spaces, NAMESPACES_MAX);
    (void)codec_expect(codec, authority->n_spaces > 0, "it has no namespace");
    for (uint32_t i = 0; i < authority->n_spaces && codec_is_good(codec); i++) {
        struct name *name = &authority->spaces[i];
        codec_text(codec, name->text, &name->size, ID_BYTES_MAX);
        codec_u64(codec, &authority->n_root_changes[i]);
        (void)codec_expect(codec,
                           name->size > 0 && authority_space(authority, name_span(name)) == i,
                           "a namespace is nameless or there twice");
    }
}

static void head_codec(struct codec *codec, struct ledger_head *head)
{
    codec_string(codec, head->space, sizeof(head->space));
    codec_u64(codec, &head->n_records);
    codec_hash(codec, &head->chain);
    codec_u64(codec, &head->made_at);
    codec_u64(codec, &head->tree.n);
    for (unsigned int i = 0; i < N_ELEMENTS(head->tree.edge); i++)
        if ((head->tree.n >> i & 1) != 0)
            codec_hash(codec, &head->tree.edge[i]);
}

/* One head for each namespace. */
static void ledger_codec(struct codec *codec, const struct authority *authority,
                         struct ledger *ledger)
{
    if (codec_loads(codec))
        ledger->n = authority->n_spaces;
    for (uint32_t i = 0; i < ledger->n && codec_is_good(codec); i++) {
        struct ledger_head *head = &ledger->heads[i];
        head_codec(codec, head);
        const struct span space = span_of(head->space, strlen(head->space));
        (void)codec_expect(codec,
                           authority_space(authority, space) != SLOT_NONE &&
                               (i == 0 || strcmp(head[-1].space, head->space) < 0),
                           "the heads of its ledger do not match its namespaces");
    }
}

static void tokens_codec(struct codec *codec, struct tokens *tokens, uint32_t n_spaces)
{
    codec_u64(codec, &tokens->offset);
    codec_u64(codec, &tokens->n_eras);
    for (uint32_t i = 0; i < tokens->n_eras && i < TOKEN_ERAS_MAX; i++) {
        codec_u64(codec, &tokens->eras[i].offset);
        for (uint32_t space = 0; space < n_spaces; space++)
            codec_u64(codec, &tokens->eras[i].first_number[space]);
    }
}

static void table_sizes_codec(struct codec *codec, struct authority *authority)
{
    struct table *const tables[] = {&authority->actor_table, &authority->capability_table,
                                    &authority->lease_table, &authority->queues.place_table,
                                    &authority->queues.table};

    for (size_t i = 0; i < N_ELEMENTS(tables); i++) {
        codec_count(codec, &tables[i]->n_touched, tables[i]->capacity);
        (void)codec_expect(codec, table_reach(tables[i], tables[i]->n_touched),
                           "it has more entries than there is room for");
    }
}

void state_codec(struct codec *codec, struct authority *authority, struct ledger *ledger)
{
    (void)codec_expect(codec, !authority->recovered->is_open && authority->changes.size == 0,
                       "a recovery has changed the state since its last block");
    rules_codec(codec, authority);
    limits_codec(codec, authority);
    codec_u64(codec, &authority->time_ms);
    codec_bool(codec, &authority->rewind.is_open);
    codec_u64(codec, &authority->rewind.total_ms);
    codec_hash(codec, &authority->root);
    spaces_codec(codec, authority);
    if (!codec_is_good(codec))
        return;
    ledger_codec(codec, authority, ledger);
    tokens_codec(codec, authority->tokens, authority->n_spaces);
    if (authority->rules >= RULES_RAISED_REVISIONS) {
        codec_bool(codec, &authority->tokens->is_raise_due);
        codec_u64(codec, &authority->tokens->raised_offset);
    }
    if (authority->rules >= RULES_CHOSEN_REVISIONS && authority->tokens->is_raise_due)
        codec_u64(codec, &authority->tokens->chosen_offset);
    validators_codec(codec, authority->validators);
    if (authority->rules >= RULES_VOIDING)
        voids_codec(codec, &authority->validators->voids);
    table_sizes_codec(codec, authority);
    if (!codec_is_good(codec))
        return;
    capabilities_codec(codec, authority);
    leases_codec(codec, authority);
    objects_codec(codec, authority);
    types_codec(codec, authority);
    observations_codec(codec, authority);
    nonces_codec(codec, &authority->nonces, authority->rules >= RULES_LASTING_REQUESTS);
    (void)codec_expect(codec, authority->nonces.height == authority->validators->height,
                       "its parts are of different heights");
}
