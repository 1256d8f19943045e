/* Changes of the validators and of the T0 keys. */
#include "common/platform/keys/keygen.h"
#include "services/cli/ops/governance/approving.h"
#include "services/cli/ops/governance/t0_change.h"
#include "services/cli/ops/governance/validator_change.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/database/server.h"
#include "tests/whole/operator/operator.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/workloads/reports.h"

struct change {
    const char *name;
    enum event_type type;
    operation *operate;
    struct site *subject;
    bool is_on_subject; /* it is typed on that host; otherwise on any other */
    struct phrase key_file;
    const struct sign_pair *next_t0;

    /* Of the present attempt. */
    struct given_files approving, brought;
    struct decide_terms terms;
    struct hash_text open_id; /* "": no proposal waits for approvals */
    bool is_applied;          /* as the command has reported */
};

/* ---- the commands ---- */

static void note_decision(const void *context, const struct decision *decision)
{
    struct change *change = (struct change *)context;

    if (decision->state == DECISION_OPEN)
        change->open_id = hash_to_text(&decision->proposal->content);
    change->is_applied = decision->state == DECISION_APPLIED;
}

static enum apm_err add(const struct target *target, void *request, struct command_error *error)
{
    const struct change *change = request;

    return validator_change_add(target, &change->terms, change->brought.list[0],
                                &(struct card_wish){}, error);
}

static enum apm_err expel(const struct target *target, void *request, struct command_error *error)
{
    const struct change *change = request;

    return validator_change_remove(target, &change->terms, change->subject->host->name, error);
}

static enum apm_err rotate(const struct target *target, void *request, struct command_error *error)
{
    const struct change *change = request;

    return validator_change_rotate(target, &change->terms,
                                   &(struct take_up){.key_file = change->key_file.text}, error);
}

static enum apm_err renew(const struct target *target, void *request, struct command_error *error)
{
    const struct change *change = request;

    return validator_change_reinstate(target, &change->terms, nullptr, error);
}

static enum apm_err replace_t0(const struct target *target, void *request,
                               struct command_error *error)
{
    const struct change *change = request;

    return t0_change_propose(target, &change->terms,
                             &(struct t0_request){.keys = given_words(&change->brought)}, error);
}

static enum apm_err approve(const struct target *target, void *request, struct command_error *error)
{
    const struct change *change = request;
    const struct notice *notice = nullptr;
    struct board *board = nullptr;
    enum apm_err err = board_read(target, &board, error);

    if (err == APM_OK)
        err = approving_find(board, change->open_id.text, &notice, error);
    if (err == APM_OK)
        err = approving_add(target, &change->terms, notice->proposal, error);
    board_destroy(&board);
    return err;
}

/* ---- the operator ---- */

static enum apm_err type_once(struct change *change, bool has_t0)
{
    struct site *host =
        change->is_on_subject ? change->subject : command_draw_host(change->subject);

    if (host == nullptr)
        return APM_ERR_NOT_FOUND;
    change->approving.n = change->brought.n = 0;
    if (has_t0)
        give_t0_keys(host, &change->approving);
    if (change->type == EVENT_ValidatorAdded)
        give_card(host, &change->subject->card, &change->brought);
    for (uint32_t i = 0; change->next_t0 != nullptr && i < T0_KEYS; i++) {
        give_key(host, &change->next_t0[i], &change->approving);
        give_key(host, &change->next_t0[i], &change->brought);
    }
    change->terms = (struct decide_terms){PROPOSAL_TTL_MS, given_words(&change->approving),
                                          .report = note_decision, .context = change};
    change->open_id.text[0] = 0;
    change->is_applied = false;
    return command_run(host, change->name, change->operate, change);
}

/* The validators approve one after the other, or else T0 does at once. */
static void attempt(struct change *change, uint64_t n_before)
{
    const bool has_t0 =
        change->type == EVENT_ValidatorAdded || change->type == EVENT_RootSetChanged || !one_in(3);
    const bool is_done = type_once(change, has_t0) == APM_OK && has_t0;

    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        if (!has_t0 && change->open_id.text[0] != 0 && !change->is_applied && !site->is_removed &&
            !site->is_dead)
            (void)command_run(site, "approve", approve, change);
    if ((is_done || change->is_applied) && history.n_applied[change->type] == n_before)
        violation("true answers", "%s reports a change that is not in force", change->name);
}

/* A command refuses a change while it would end the quorum, so the operator tries again. */
static void make(struct change *change)
{
    const uint64_t before = history.n_applied[change->type];

    sites_start_anti_entropy();
    for (uint32_t n_late = 0; history.n_applied[change->type] == before;
         n_late += run.phase != PHASE_TROUBLE) {
        if (n_late % 4 == 2 && change->type != EVENT_ValidatorReinstated)
            operator_reinstate_liars();
        attempt(change, before);
        job_sleep(history.n_applied[change->type] == before ? SECOND : 0);
    }
}

static bool is_changing(const struct site *site)
{
    const char *name = site->host->name;

    return site->is_removed ||
           disk_find(site->host->disk, phrase("/%s/keys/%s.next.card.json", name, name).text) !=
               nullptr;
}

void operator_rotate_key(void)
{
    struct site *site = site_draw();
    const struct keygen_options options = {.id = site->host->name, .address = site->host->name};
    struct change change = {"rotate-key", EVENT_ValidatorKeyRotated,
                            rotate,       site,
                            true,         .key_file = phrase("/new-%" PRIu64 ".pem", true_us)};
    struct card card;

    if (site->is_removed)
        return;
    visit(site->host);
    MUST(keygen_write(change.key_file.text, &options, &card, nullptr) == APM_OK);
    visit(nullptr);
    make(&change);
    site->card = card;
    /* An operator who has missed the success types the command again. */
    job_sleep(draw(0, 8000) * MS);
    if (one_in(2))
        situation("a rotation that is in force is typed again", type_once(&change, true) == APM_OK);
}

static void reinstate(struct site *site)
{
    make(&(struct change){"reinstate", EVENT_ValidatorReinstated, renew, site,
                          .is_on_subject = true});
}

void operator_reinstate_liars(void)
{
    for (struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        if (site->has_lied && site->is_observing && !is_changing(site) && !run.has_lasting_faults)
            reinstate(site);
}

/* Only the keys come back, from a copy. The node observes until it is reinstated. */
void operator_replace_disk(void)
{
    struct site *site = site_draw_faulty();

    if (is_changing(site))
        return;
    trace("%s loses its whole disk", site->host->name);
    site_lose_safety_file(site);
    server_wipe(server_of(site->host));
    disk_remove_all(site->host->disk, "/data/");
    job_sleep(draw(0, 5000) * MS);
    reinstate(site);
}

static void ask_to_join(const struct site *inviter, const struct site *site)
{
    json_t *invitation = site_ask(inviter, "invite", phrase("{'id':'%s'}", site->host->name).text);
    json_t *request = json_pack("{s:s, s:o}", "secret", text_at(invitation, "secret"), "card",
                                card_to_json(&site->card));
    char *args = json_dumps(request, JSON_COMPACT);

    (void)site_tell(inviter, "invited", args);
    (void)site_tell(inviter, "judge_card", args);
    (void)site_tell(inviter, "join", args);
    free(args);
    json_decref(request);
    json_decref(invitation);
}

static bool add_beside(const struct site *elder)
{
    if (run.n_sites == SITES_MAX)
        return false;
    struct site *site = site_new();
    const uint64_t n_epochs = history.n_applied[EVENT_EpochChanged];

    site_start(site);
    ask_to_join(elder, site);
    if (run.removes_during_join)
        joining_start_removal(elder, site);
    make(&(struct change){"add-validator", EVENT_ValidatorAdded, add, .subject = site});
    while (history.n_applied[EVENT_EpochChanged] == n_epochs)
        job_sleep(SECOND);
    return true;
}

void operator_add_validator(void)
{
    (void)add_beside(site_draw());
}

/* One joins first, so f never shrinks. */
void operator_replace_validator(void)
{
    struct site *elder = site_draw();

    if (!add_beside(elder) || elder->is_removed)
        return;
    trace_count("change", "remove a validator");
    elder->is_removed = true;
    make(&(struct change){"remove-validator", EVENT_ValidatorRemoved, expel, .subject = elder});
}

/* One key stays, in another place. */
void operator_replace_t0(void)
{
    struct sign_pair next[T0_KEYS] = {run.t0[T0_KEYS - 1]};

    for (uint32_t i = 1; i < T0_KEYS; i++)
        sign_pair_new(&next[i]);
    make(&(struct change){"replace-t0", EVENT_RootSetChanged, replace_t0, .next_t0 = next});
    memcpy(run.t0, next, sizeof(next));
}

/* ---- the result ---- */

static bool lists(const json_t *rows, const struct site *site)
{
    const struct phrase key = hex_of(&site->card.key, sizeof(struct key));

    for (size_t i = 0; i < json_array_size(rows); i++)
        if (strcmp(text_at(json_array_get(rows, i), "id"), site->host->name) == 0)
            return strcmp(text_at(json_array_get(rows, i), "public_key"), key.text) == 0;
    return false;
}

void check_validators(void)
{
    const struct site *asked = command_draw_host(nullptr);
    const struct model_parameters *in_force = &history_model()->parameters;
    const struct t0_set t0 = run_t0();

    if (!span_eq(in_force->t0_keys, span_of(t0.keys, t0.n * sizeof(struct key))) ||
        in_force->t0_threshold != t0.threshold)
        violation("faithful changes", "T0 has other keys, or another threshold, than were given");
    json_t *answer = site_ask(asked, "validators", "{}");
    const json_t *rows = json_object_get(answer, "validators");
    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        if (answer != nullptr && lists(rows, site) == site->is_removed)
            violation("faithful changes", "%s is %s", site->host->name,
                      site->is_removed ? "still a validator" : "no validator with its key");
    json_decref(answer);
}
