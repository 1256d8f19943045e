/* Applies amendments to a copy of the snapshot's terms, narrows the descendants, and finds the
 * leases that could no longer be renewed.
 *
 * A session is a lease to which other leases are attached. Renewing it keeps them all, and they
 * end when it does. */
#include "services/cli/ops/consortium/forecast.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/event/cost.h"
#include "common/pure/event/lease_id.h"

/* An upper bound for the cost (cost.h) of an amendment and its bundle without any descendants. */
constexpr unsigned AMENDMENT_BASE_COST = 600;

struct capability_terms forecast_terms(const struct terms *terms, uint64_t expires_ms)
{
    struct capability_terms converted = {.prefix = log_text(terms->prefix),
                                         .expires_at_ms = expires_ms,
                                         .leases_max = (uint32_t)terms->leases_max,
                                         .actors_max = (uint32_t)terms->actors_max,
                                         .lease_ttl_max_ms = terms->lease_ttl_max_ms};

    (void)rights_from_text(log_text(terms->rights), &converted.rights);
    return converted;
}

/* The result grows in doublings, so that a retried request usually has the same content even if
 * `n_below` has changed a little. */
uint64_t forecast_descendants_max(uint64_t n_below, uint64_t wanted, uint64_t block_cost_max)
{
    uint64_t n = max_u64(wanted, 1);

    while (n < 2 * n_below)
        n *= 2;
    return min_u64(min_u64(n, EVENT_DESCENDANTS_MAX),
                   minus_u64(block_cost_max, AMENDMENT_BASE_COST) / COST_OF_DESCENDANT);
}

struct forecast forecast_begin(const struct snapshot *snapshot)
{
    const struct forecast forecast = {
        .snapshot = snapshot,
        .predictions = mem_new(snapshot->n_capabilities + 1, sizeof(struct prediction)),
        .lease_runs_out = mem_new(snapshot->n_leases + 1, sizeof(bool))};

    for (size_t i = 0; i < snapshot->n_capabilities; i++)
        forecast.predictions[i].terms =
            forecast_terms(&snapshot->capabilities[i].terms, snapshot->capabilities[i].expires_ms);
    return forecast;
}

void forecast_amend(struct forecast *forecast, const struct snapshot_capability *capability,
                    const struct capability_terms *terms, uint64_t descendants_max)
{
    struct prediction *prediction = forecast_of(forecast, capability);
    const bool narrows = !capability_terms_cover(terms, &prediction->terms);

    *prediction = (struct prediction){*terms, narrows ? TERMS_NARROWED : TERMS_FIT, true,
                                      narrows && capability->n_below > descendants_max, false};
}

void forecast_grant(struct forecast *forecast, const struct key *holder, const struct terms *terms)
{
    forecast->grants =
        mem_resize(forecast->grants, (forecast->n_grants + 1) * sizeof(*forecast->grants));
    forecast->grants[forecast->n_grants++] = (struct new_grant){*holder, terms};
}

/* Passes each narrowing or end on to the capabilities below. One pass is enough, because parents
 * precede their children in the snapshot. */
static void narrow_descendants(const struct forecast *forecast)
{
    const struct snapshot *snapshot = forecast->snapshot;

    for (size_t i = 0; i < snapshot->n_capabilities; i++) {
        const struct snapshot_capability *parent =
            snapshot_find(snapshot, snapshot->capabilities[i].parent);
        struct prediction *prediction = &forecast->predictions[i];
        if (!snapshot->capabilities[i].is_live || parent == nullptr)
            continue;
        const struct prediction *above = forecast_of(forecast, parent);
        if (above->fit == TERMS_EMPTY || above->ends_all_below)
            prediction->fit = TERMS_EMPTY;
        else if (above->fit == TERMS_NARROWED)
            prediction->fit = capability_terms_narrow(&prediction->terms, &above->terms);
    }
}

/* ---- leases ---- */

static bool allows_ttl(uint64_t lease_ttl_max_ms, const struct snapshot_lease *lease)
{
    return lease->ttl_ms <= capability_terms_longest_ms(lease_ttl_max_ms);
}

/* True if the capability can renew the lease after the changes, with the ttl that the lease has
 * now. Without `checks_prefix`, the lease's name may lie outside the capability's prefix. */
static bool allows_renewal(const struct forecast *forecast,
                           const struct snapshot_capability *capability,
                           const struct snapshot_lease *lease, bool checks_prefix)
{
    const struct prediction *prediction = forecast_of(forecast, capability);

    return capability->is_live && prediction->fit != TERMS_EMPTY && !prediction->is_revoked &&
           rights_allow(&prediction->terms.rights, EVENT_LeaseRenewed) &&
           allows_ttl(prediction->terms.lease_ttl_max_ms, lease) &&
           (!checks_prefix ||
            span_begins_with(log_text(lease->resource), prediction->terms.prefix));
}

static bool terms_allow_renewal(const struct terms *terms, const struct snapshot_lease *lease)
{
    return prefix_covers(terms->prefix, lease->resource) && terms_allow(terms, "lease/renew") &&
           allows_ttl(terms->lease_ttl_max_ms, lease);
}

/* True if the lease could be renewed before the changes, and cannot afterwards. The key that holds
 * the lease's payer can renew it with any of its capabilities, including new grants. */
static bool loses_right(const struct forecast *forecast, const struct snapshot_lease *lease)
{
    const struct snapshot *snapshot = forecast->snapshot;
    bool had_right = false;

    if (lease->payer == nullptr || allows_renewal(forecast, lease->payer, lease, true))
        return false;
    for (size_t i = 0; i < forecast->n_grants; i++)
        if (key_eq(&forecast->grants[i].holder, &lease->payer->subject) &&
            terms_allow_renewal(forecast->grants[i].terms, lease))
            return false;
    for (const struct snapshot_capability *capability = snapshot->capabilities;
         capability < snapshot->capabilities + snapshot->n_capabilities; capability++) {
        if (!capability->is_live || !key_eq(&capability->subject, &lease->payer->subject))
            continue;
        if (allows_renewal(forecast, capability, lease, true))
            return false;
        /* A session may be renewable although its name has been outside its payer's prefix since an
         * earlier amendment (see keeps_session). So we assume that the payer could renew a session
         * whenever these changes narrow, end or revoke the payer. */
        had_right |=
            capability == lease->payer && lease_name_is_of_session(log_text(lease->resource))
                ? forecast_of(forecast, capability)->fit != TERMS_FIT ||
                      forecast_of(forecast, capability)->is_revoked
                : terms_allow_renewal(&capability->terms, lease);
    }
    return had_right;
}

/* The validators let a session be renewed although its own name lies outside its payer's prefix, as
 * long as the payer could renew all attached leases and they are not too many. True if that
 * exception applies. `attached` lists their indexes in the snapshot, and is nullptr if there are
 * none. */
static bool keeps_session(const struct forecast *forecast, const struct snapshot_lease *session,
                          const json_t *attached)
{
    bool is_kept = lease_name_is_of_session(log_text(session->resource)) &&
                   json_array_size(attached) <= NARROWED_SESSION_LEASES_MAX &&
                   allows_renewal(forecast, session->payer, session, false);

    for (size_t i = 0; is_kept && i < json_array_size(attached); i++)
        is_kept = allows_renewal(
            forecast, session->payer,
            &forecast->snapshot->leases[json_integer_value(json_array_get(attached, i))], true);
    return is_kept;
}

/* Returns a new JSON object that maps each session's id to the indexes of its attached leases. */
static json_t *group_by_session(const struct snapshot *snapshot)
{
    json_t *sessions = json_object();

    for (size_t i = 0; i < snapshot->n_leases; i++) {
        const struct hash_text id = hash_to_text(&snapshot->leases[i].session);
        if (hash_is_zero(&snapshot->leases[i].session))
            continue;
        if (json_object_get(sessions, id.text) == nullptr)
            (void)json_object_set_new(sessions, id.text, json_array());
        (void)json_array_append_new(json_object_get(sessions, id.text),
                                    json_integer((json_int_t)i));
    }
    return sessions;
}

void forecast_finish(struct forecast *forecast)
{
    const struct snapshot *snapshot = forecast->snapshot;
    json_t *sessions = group_by_session(snapshot);

    narrow_descendants(forecast);
    for (size_t i = 0; i < snapshot->n_leases; i++) {
        const struct snapshot_lease *lease = &snapshot->leases[i];
        if (!loses_right(forecast, lease))
            continue;
        const json_t *attached = json_object_get(sessions, hash_to_text(&lease->id).text);
        /* Only a lease that is attached to no session can be a session itself. */
        if (hash_is_zero(&lease->session) && keeps_session(forecast, lease, attached))
            continue;
        forecast->lease_runs_out[i] = true;
        for (size_t k = 0; k < json_array_size(attached); k++)
            forecast->lease_runs_out[json_integer_value(json_array_get(attached, k))] = true;
    }
    json_decref(sessions);
}

void forecast_release(struct forecast *forecast)
{
    free(forecast->predictions);
    free(forecast->lease_runs_out);
    free(forecast->grants);
    *forecast = (struct forecast){0};
}
