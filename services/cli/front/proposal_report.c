#include "services/cli/front/proposal_report.h"

#include "common/platform/json/party_json.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"
#include "services/cli/front/acts_text.h"
#include "services/cli/front/closing_report.h"
#include "services/cli/line/confirm.h"
#include "services/cli/ops/governance/closing.h"
#include "services/cli/ops/governance/replacement.h"
#include "services/cli/ops/governance/t0_legacy.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

constexpr unsigned DAY_MS = 86400000;
constexpr unsigned HOUR_MS = 3600000;

/* Block time that is ahead waits for the clocks, so the earlier of the two counts. */
static void expiry_text(const struct proposal *proposal, char out[32])
{
    uint64_t at_ms = proposal->expires_at_ms, block_ms = electors_now_ms(&proposal->electors);
    uint64_t now_ms = block_ms < clock_wall_ms() ? block_ms : clock_wall_ms();
    unsigned long long left_ms = at_ms > now_ms ? at_ms - now_ms : 0;

    if (left_ms == 0)
        (void)snprintf(out, 32, "has expired");
    else if (left_ms >= 2ull * DAY_MS)
        (void)snprintf(out, 32, "in %llu days", (left_ms + DAY_MS / 2) / DAY_MS);
    else
        (void)snprintf(out, 32, "in %llu h %llu min", left_ms / HOUR_MS, left_ms / 60000 % 60);
}

static void print_approvals(const struct proposal *proposal)
{
    const struct electors *electors = &proposal->electors;
    char key[65];

    for (uint32_t i = 0; i < electors->t0.n && proposal_rules(proposal) == 0; i++) {
        if (!proposal_is_signed_by(proposal, &electors->t0.keys[i]))
            continue;
        hex_encode(electors->t0.keys[i].b, sizeof(struct key), key);
        print_field("approved by", "T0 key %s", key);
    }
    for (uint32_t i = 0; i < electors->n_validators; i++)
        if (proposal_is_signed_by(proposal, &electors->validators[i]))
            print_field("approved by", "validator %s", electors->ids[i]);
}

static void print_new_keys(const struct proposal *proposal)
{
    char key[65];

    for (uint32_t i = 0; i < proposal->next.n; i++) {
        hex_encode(proposal->next.keys[i].b, sizeof(struct key), key);
        print_field("new T0 key", "%s%s", key,
                    proposal_is_signed_by(proposal, &proposal->next.keys[i]) ? ", approves" : "");
    }
}

void proposal_report_next(const struct proposal *proposal, const char *file)
{
    struct support support = proposal_support(proposal);
    char id[13];
    (void)snprintf(id, sizeof(id), "%.12s", hash_to_text(&proposal->content).text);

    if (proposal->void_cause != OUTCOME_APPLIED) {
        proposal_report_stuck(proposal, proposal->void_cause);
        return;
    }
    if (file != nullptr) {
        if (!support_suffices(&support))
            (void)fputs(
                advice("next, where a T0 key is:\n    apm2 governance sign %s --key PEM\n", file)
                    .text,
                stdout);
        (void)fputs(advice("%s where the cluster is reached:\n    apm2 governance submit %s\n",
                           support_suffices(&support) ? "next," : "then", file)
                        .text,
                    stdout);
        return;
    }
    if (support_suffices(&support))
        return;
    if (support.validators_needed > 0)
        (void)fputs(
            advice(
                "next, on the host of each validator that agrees (to propose is not to approve):\n"
                "    apm2 governance approve %s\n",
                id)
                .text,
            stdout);
    if (support.t0_needed == 0 || proposal->is_t0_replaced)
        return;
    (void)fputs(advice("%s with T0 keys, which may be offline:\n"
                       "    apm2 governance show %s --output FILE\n"
                       "    apm2 governance sign FILE --key PEM\n"
                       "    apm2 governance submit FILE\n",
                       support.validators_needed > 0 ? "or" : "next,", id)
                    .text,
                stdout);
}

void proposal_report_stuck(const struct proposal *proposal, uint8_t refusal)
{
    const struct hash_text id = hash_to_text(&proposal->content);

    if (proposal->void_cause != OUTCOME_APPLIED)
        (void)printf("%.12s is void: %s\n", id.text, outcome_text(proposal->void_cause));
    else if (refusal != OUTCOME_APPLIED)
        (void)printf("%.12s was approved, and takes no effect any more: %s\n", id.text,
                     outcome_text(refusal));
    else
        (void)fputs(
            advice("approved, but NOT in force; next:\n    apm2 governance submit %.12s\n", id.text)
                .text,
            stdout);
}

void proposal_report_author(const struct notice *notice)
{
    struct card card;

    if (!replacement_card(notice->proposal, &card) || strcmp(card.id, notice->author) == 0 ||
        replacement_is_accepted(notice->proposal))
        return;
    (void)fflush(stdout);
    (void)fprintf(stderr,
                  "warning: %s proposed this, not %s. Whoever made the card takes the place of %s: "
                  "ask its operator whether the card is theirs\n",
                  notice->author, card.id, card.id);
}

/* A file does not say who proposed it, and could say anything. */
static void print_doubt(const struct proposal *proposal)
{
    char text[CHANGE_TEXT_BYTES];
    struct card card;

    if (!replacement_card(proposal, &card) || replacement_is_accepted(proposal))
        return;
    (void)snprintf(text, sizeof(text),
                   "%s has not approved this itself: ask its operator whether the card is theirs",
                   card.id);
    print_wrapped("caution", text);
}

static const char *binding_text(const struct proposal *proposal)
{
    if (proposal->is_t0_replaced)
        return "T0 keys that have been replaced";
    return t0_legacy_has(proposal) ? "nothing: its signatures also count after a change of T0"
                                   : "the T0 keys and threshold of when it was made";
}

static void add_closing(const struct target *target, const struct proposal *proposal,
                        json_t *report)
{
    json_t *survey = closing_survey(target, proposal_rules(proposal));

    if (survey != nullptr)
        (void)json_object_set_new(report, "before_the_move", survey);
}

static json_t *report_json(const struct proposal *proposal)
{
    struct support count = proposal_support(proposal);
    json_t *json = proposal_to_json(proposal);
    char change[CHANGE_TEXT_BYTES];

    change_text(proposal, change);
    (void)json_object_set_new(json, "change", json_string(change));
    if (proposal->acts.n > 0)
        (void)json_object_set_new(json, "changes", acts_describe(&proposal->acts, ACTS_RECEIVED));
    (void)json_object_set_new(json, "is_approved", json_boolean(support_suffices(&count)));
    (void)json_object_set_new(json, "is_bound", json_boolean(!t0_legacy_has(proposal)));
    if (proposal->void_cause != OUTCOME_APPLIED)
        (void)json_object_set_new(json, "state", json_string("void"));
    return json;
}

/* A binding is judged by today's T0 keys, so it says nothing about a proposal that is over. */
static void print_fields(const struct proposal *proposal, bool is_over)
{
    char change[CHANGE_TEXT_BYTES], support[CHANGE_TEXT_BYTES], expiry[32];

    change_text(proposal, change);
    support_text(proposal, support);
    expiry_text(proposal, expiry);
    print_field("proposal", "%s", hash_to_text(&proposal->content).text);
    print_field("chain id", "%s", hash_to_text(&proposal->chain).text);
    print_wrapped("change", change);
    acts_print(&proposal->acts, ACTS_RECEIVED, nullptr, nullptr);
    print_field("expires", "%s", expiry);
    if (proposal_rules(proposal) == 0 && !is_over)
        print_field("bound to", "%s", binding_text(proposal));
    print_field("approvals", "%s", support);
    print_approvals(proposal);
    print_new_keys(proposal);
}

void proposal_report(const struct invocation *invocation, const struct proposal *proposal,
                     const char *file)
{
    if (say_is_json(invocation)) {
        json_t *json = report_json(proposal);
        if (file == nullptr)
            add_closing(&invocation->target, proposal, json);
        output_json(json);
        json_decref(json);
        return;
    }
    print_fields(proposal, false);
    if (file != nullptr)
        print_doubt(proposal);
    proposal_report_next(proposal, file);
}

enum apm_err proposal_review(const struct invocation *invocation, const struct proposal *proposal,
                             struct command_error *ret_error)
{
    if (proposal->acts.n == 0 || has_option(invocation, OPTION_yes) || say_is_json(invocation) ||
        !confirm_has_person(invocation))
        return APM_OK;
    print_fields(proposal, false);
    (void)fflush(stdout);
    return confirm(invocation, "your signature approves all these acts", ret_error);
}

void proposal_report_notice(const struct invocation *invocation, const struct board *board,
                            const struct notice *notice, const char *file)
{
    if (say_is_json(invocation)) {
        json_t *json = report_json(notice->proposal);
        add_closing(&invocation->target, notice->proposal, json);
        (void)json_object_set_new(json, "state", json_string(proposal_state_text(board, notice)));
        (void)json_object_set_new(json, "proposed_by", json_string(notice->author));
        output_json(json);
        json_decref(json);
        return;
    }
    const enum proposal_state state = board_state(board, notice);
    print_fields(notice->proposal, state == PROPOSAL_OVER || state == PROPOSAL_EXPIRED);
    print_field("proposed by", "%s", notice->author);
    print_field("state", "%s", proposal_state_text(board, notice));
    if (state == PROPOSAL_OVER)
        (void)printf("it was applied, or another change came first%s\n",
                     void_list_has(board->voids, &notice->proposal->content)
                         ? "; T0 has also voided it"
                         : "");
    if (state != PROPOSAL_OPEN && !board_is_stuck(board, notice)) {
        (void)printf("nothing is left to approve%s\n",
                     state == PROPOSAL_WITHDRAWN || state == PROPOSAL_EXPIRED
                         ? ": if the change is still wanted, propose it again"
                         : "");
        return;
    }
    proposal_report_author(notice);
    (void)closing_print(invocation, proposal_rules(notice->proposal));
    proposal_report_next(notice->proposal, file);
    if (file == nullptr && board_is_stuck(board, notice) &&
        notice->proposal->void_cause == OUTCOME_APPLIED)
        proposal_report_stuck(notice->proposal, notice->refusal);
}

void proposal_report_past(const json_t *change)
{
    char when[LEASE_TIME_BYTES];
    struct buf party;

    lease_time_text(json_u64(change, "time_ms"), when);
    buf_init(&party, PARTY_TEXT_BYTES_MAX);
    party_say(json_object_get(change, "party"), &party);
    print_field("proposal", "%s", json_text(change, "id"));
    print_field("change", "%s", json_text(change, "change"));
    print_field("made", "%s, as record %llu of namespace %s", when,
                (unsigned long long)json_u64(change, "seq"), json_text(change, "namespace"));
    print_field("by", "%s", buf_str(&party));
    print_field("its events", "%s", advice("apm2 event get %s", json_text(change, "bundle")).text);
    buf_release(&party);
}
