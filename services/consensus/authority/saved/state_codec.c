#include "services/consensus/authority/saved/state_codec.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/governance/limit.h"
#include "services/consensus/authority/governance/observations.h"
#include "services/consensus/authority/state/token.h"

CODEC_COVERS(struct authority, 22600);
CODEC_COVERS(struct tokens, 2130000);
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

static void era_codec(struct codec *codec, struct authority *authority, uint64_t number)
{
    struct token_era *era = &authority->tokens->eras[number % TOKEN_ERAS_MAX];

    codec_u64(codec, &era->offset);
    for (uint32_t space = 0; space < authority->n_spaces; space++)
        codec_u64(codec, &era->first_number[space]);
}

/* Before the leaps, a state lists its eras in the order of a smaller ring. */
static void early_eras_codec(struct codec *codec, struct authority *authority)
{
    struct tokens *tokens = authority->tokens;
    const uint64_t n = tokens->n_eras;

    for (uint64_t i = 0; i < n && i < TOKEN_EARLY_ERAS_MAX; i++)
        era_codec(codec, authority, i + (n - 1 - i) / TOKEN_EARLY_ERAS_MAX * TOKEN_EARLY_ERAS_MAX);
    if (codec_loads(codec)) {
        tokens->n_forgotten = minus_u64(n, TOKEN_EARLY_ERAS_MAX);
        tokens->decided_offset = tokens->offset;
    }
}

static void leaps_codec(struct codec *codec, struct authority *authority)
{
    struct tokens *tokens = authority->tokens;

    codec_u64(codec, &tokens->decided_offset);
    codec_u64(codec, &tokens->pace.offset);
    codec_u64(codec, &tokens->pace.since_ms);
    codec_u64(codec, &tokens->n_forgotten);
    if (!codec_expect(codec,
                      tokens->n_forgotten <= tokens->n_eras &&
                          tokens->n_eras - tokens->n_forgotten <= TOKEN_ERAS_MAX,
                      "it has too many eras"))
        return;
    for (uint64_t i = tokens->n_forgotten; i < tokens->n_eras; i++)
        era_codec(codec, authority, i);
}

static void tokens_codec(struct codec *codec, struct authority *authority)
{
    codec_u64(codec, &authority->tokens->offset);
    codec_u64(codec, &authority->tokens->n_eras);
    if (authority->rules >= RULES_TOKEN_LEAPS)
        leaps_codec(codec, authority);
    else
        early_eras_codec(codec, authority);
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
    tokens_codec(codec, authority);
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
