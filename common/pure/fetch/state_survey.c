#include "common/pure/fetch/state_survey.h"

#include <string.h>

#include "common/pure/governance/rules.h"

void state_survey_init(struct state_survey *survey, const struct survey_config *config,
                       uint64_t now_ms)
{
    survey->config = *config;
    survey->config.set = nullptr;
    survey->n_faulty = (config->set->n - 1) / 3;
    survey->started_ms = now_ms;
    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++)
        survey->peers[peer].set = *config->set;
}

void state_survey_again(struct state_survey *survey, const struct hash *shunned, uint64_t now_ms)
{
    survey->shunned = shunned != nullptr ? *shunned : (struct hash){{0}};
    survey->started_ms = now_ms;
    survey->answered = survey->highest = survey->choice.epoch = 0;
    survey->is_closed = false;
    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++)
        survey->peers[peer].query_ms = 0;
}

uint32_t state_survey_next(struct state_survey *survey, const struct survey_view *view,
                           uint64_t *ret_epoch)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        struct surveyed_peer *peer = &survey->peers[i];
        if ((view->able >> i & 1) == 0 || view->now_ms < peer->query_ms)
            continue;
        peer->query_ms = view->now_ms + SURVEY_PERIOD_MS;
        peer->is_asked = true;
        *ret_epoch = peer->set.epoch;
        return i;
    }
    return SOURCE_NONE;
}

/* ---- epochs ---- */

static void prove_epoch(struct state_survey *survey, const struct validator_set *set)
{
    if (survey->config.proven_epoch < set->epoch)
        survey->config.proven_epoch = set->epoch;
    if (set->rules > survey->config.rules_known)
        survey->unknown_rules = set->rules;
}

/* A recovery proves its epoch only if it was used: a certificate shows that, or an honest peer. */
static void prove_by_number(struct state_survey *survey, const struct validator_set *set)
{
    uint32_t n = 0;

    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++)
        n += survey->peers[peer].set.epoch >= set->epoch;
    if (n > survey->n_faulty)
        prove_epoch(survey, set);
}

/* EPOCH 7: the node never takes back a block that it has committed. */
static bool goes_back(const struct epoch_proof *proof, const struct survey_view *view)
{
    uint64_t height = epoch_proof_height(proof);
    struct hash root = epoch_proof_root(proof);

    return height < view->committed || (height == view->committed && !hash_eq(&root, &view->block));
}

/* WRONG_EPOCH: the peer's chain does not continue ours, which is no lie. */
static enum cert_verdict follow(struct state_survey *survey, const struct survey_view *view,
                                uint32_t from, struct span bytes)
{
    struct validator_set *set = &survey->peers[from].set, next;
    struct epoch_proof *proof = &survey->proof;

    if (epoch_proof_decode(bytes, proof) != CERT_OK || proof->kind == EPOCH_PROOF_NONE)
        return CERT_MALFORMED;
    if (epoch_proof_epoch(proof) <= set->epoch)
        return CERT_OK; /* it answers an earlier query */
    enum cert_verdict verdict = epoch_proof_verify(set, proof);
    if (verdict != CERT_OK)
        return verdict;
    if (goes_back(proof, view))
        return CERT_WRONG_EPOCH;
    epoch_proof_set(set, proof, &next);
    *set = next;
    survey->config.on_proof(survey->config.context, from, bytes);
    if (proof->kind == EPOCH_PROOF_COMMIT)
        prove_epoch(survey, set);
    else
        prove_by_number(survey, set);
    return CERT_OK;
}

/* ---- states ---- */

static bool is_better(const struct state_survey *survey, uint64_t epoch,
                      const struct state_manifest *manifest)
{
    const struct survey_choice *choice = &survey->choice;
    bool is_shunned = hash_eq(&manifest->id, &survey->shunned);

    if (epoch != choice->epoch)
        return epoch > choice->epoch;
    if (is_shunned != hash_eq(&choice->manifest.id, &survey->shunned))
        return !is_shunned;
    return manifest->height > choice->manifest.height;
}

static void choose(struct state_survey *survey, uint32_t from, const struct wire_state_offer *offer)
{
    struct survey_choice *choice = &survey->choice;

    choice->epoch = survey->peers[from].set.epoch;
    choice->n_validators = survey->peers[from].set.n;
    choice->peer = from;
    memcpy(choice->manifest_bytes, offer->manifest.data, offer->manifest.size);
    (void)state_manifest_decode(span_of(choice->manifest_bytes, offer->manifest.size),
                                &choice->manifest); /* the same bytes were decoded before */
    memcpy(choice->certificate, offer->certificate.data, offer->certificate.size);
    choice->certificate_size = offer->certificate.size;
}

static enum cert_verdict take_state(struct state_survey *survey, const struct survey_view *view,
                                    uint32_t from, const struct wire_state_offer *offer)
{
    const struct validator_set *set = &survey->peers[from].set;
    struct state_certificate certificate;
    struct state_manifest manifest;

    if (offer->manifest.size > STATE_MANIFEST_BYTES_MAX ||
        offer->certificate.size > STATE_CERTIFICATE_BYTES_MAX ||
        !state_manifest_decode(offer->manifest, &manifest) ||
        state_certificate_decode(offer->certificate, &certificate) != CERT_OK)
        return CERT_MALFORMED;
    enum cert_verdict verdict = state_certificate_verify(set, &certificate, &manifest);
    if (verdict != CERT_OK)
        return verdict;
    prove_epoch(survey, set);
    if (set->rules < RULES_PRUNING || set->rules > survey->config.rules_known ||
        manifest.height < view->from_height)
        return CERT_OK;
    if (survey->highest < manifest.height)
        survey->highest = manifest.height;
    if (!survey->is_closed && is_better(survey, set->epoch, &manifest))
        choose(survey, from, offer);
    return CERT_OK;
}

enum strike_reason state_survey_take(struct state_survey *survey, const struct survey_view *view,
                                     uint32_t from, const struct wire_state_offer *offer)
{
    struct surveyed_peer *peer = &survey->peers[from];
    enum cert_verdict verdict = CERT_OK;
    uint64_t before = peer->set.epoch;
    size_t cursor = 0;
    struct span proof;

    if (!peer->is_asked)
        return STRIKE_NONE;
    peer->is_asked = false;
    while (verdict == CERT_OK && blobs_next(&offer->proofs, &cursor, &proof))
        verdict = follow(survey, view, from, proof);
    if (verdict == CERT_OK && offer->has_more != 0 && peer->set.epoch > before) {
        peer->query_ms = 0;
        return STRIKE_NONE;
    }
    survey->answered |= UINT64_C(1) << from;
    if (verdict == CERT_OK && offer->manifest.size > 0)
        verdict = take_state(survey, view, from, offer);
    if (verdict == CERT_OK || verdict == CERT_WRONG_EPOCH)
        return STRIKE_NONE;
    return verdict == CERT_MALFORMED ? STRIKE_MALFORMED : STRIKE_BAD_CERTIFICATE;
}

bool state_survey_holds(const struct state_survey *survey, const struct survey_view *view)
{
    const struct survey_choice *choice = &survey->choice;

    return choice->epoch != 0 && choice->epoch >= survey->config.proven_epoch &&
           choice->manifest.height >= view->from_height;
}

bool state_survey_close(struct state_survey *survey, const struct survey_view *view)
{
    bool are_many = (uint32_t)__builtin_popcountll(survey->answered) > survey->n_faulty;
    bool are_all = (view->able & ~survey->answered) == 0;
    uint64_t wait_ms = !are_many ? SURVEY_FEW_MS : are_all ? 0 : SURVEY_REST_MS;

    survey->is_closed =
        state_survey_holds(survey, view) && view->now_ms >= survey->started_ms + wait_ms;
    return survey->is_closed;
}
