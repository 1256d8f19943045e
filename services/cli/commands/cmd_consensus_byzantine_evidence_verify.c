#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_input.h"
#include "common/platform/json/json_show.h"
#include "common/platform/os/mem.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/evidence_file.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/output/output_json.h"

/* --genesis, for whoever has the file and no node, or the node's own. */
static enum apm_err read_genesis(const struct invocation *invocation, struct genesis **ret_genesis,
                                 struct command_error *error)
{
    const char *path = invocation->option[OPTION_genesis];
    struct conf *conf = nullptr;
    struct error_detail detail = {""};
    enum apm_err err = path != nullptr ? APM_OK : node_conf_read(&invocation->target, &conf, error);

    if (err != APM_OK) {
        command_hint(error, "or name the genesis file of the cluster: --genesis FILE");
        return err;
    }
    err = genesis_read_as_client(path != nullptr ? path : conf_str(conf, SETTING_genesis),
                                 ret_genesis, &detail);
    if (err != APM_OK)
        (void)command_fail(error, err, "%s", detail.text);
    conf_destroy(&conf);
    return err;
}

/* `flaw`: why the file could not be parsed, or nullptr. */
static void print(const struct invocation *invocation, enum evidence_verdict verdict,
                  const struct evidence_file *file, const char *flaw)
{
    bool is_record = verdict != EVIDENCE_MALFORMED;
    bool is_valid = verdict == EVIDENCE_PROVEN && file->is_intact;
    const char *detail = is_record && !file->is_intact && verdict != EVIDENCE_WRONG_CHAIN
                             ? "tampered with: the file's fields do not match its signed record"
                             : evidence_verdict_text(verdict);
    const char *kind = is_record ? evidence_kind_text(file->evidence.kind) : nullptr;

    if (say_is_json(invocation)) {
        json_t *json = json_pack("{s:b, s:s, s:b, s:s*, s:s*, s:o*}", "valid", is_valid, "verdict",
                                 detail, "attributable", is_valid, "fault_type", kind,
                                 "validator_id", is_record ? file->validator_id : nullptr, "cause",
                                 flaw != nullptr ? json_of_bytes(flaw) : nullptr);
        output_json(json);
        json_decref(json);
    } else if (is_valid) {
        (void)printf("valid: %s by %s at term %llu, seq %llu of epoch %llu\n", kind,
                     file->validator_id, (unsigned long long)file->evidence.term,
                     (unsigned long long)file->evidence.seq,
                     (unsigned long long)file->evidence.epoch);
    } else {
        (void)printf("not valid: %s\n", flaw != nullptr ? flaw : detail);
    }
}

static int report_list(const struct invocation *invocation, const struct evidence_list *list)
{
    bool is_valid = list->bad_why == nullptr && list->n_proven > 0;

    if (say_is_json(invocation)) {
        json_t *json =
            json_pack("{s:b, s:i, s:i, s:i, s:s*, s:s*}", "valid", is_valid, "total", (int)list->n,
                      "proven", (int)list->n_proven, "sighted", (int)list->n_sighted, "bad_id",
                      list->bad_id, "verdict", list->bad_why);
        output_json(json);
        json_decref(json);
        return is_valid ? 0 : apm_err_exit(APM_ERR_FAILED);
    }
    if (list->bad_why != nullptr)
        (void)printf("not valid: %s: %s\n", list->bad_id != nullptr ? list->bad_id : "a row",
                     list->bad_why);
    else
        (void)printf("%s: %u of %u rows prove misbehaviour; %u only say what a node saw\n",
                     is_valid ? "valid" : "proves nothing", list->n_proven, list->n,
                     list->n_sighted);
    return is_valid ? 0 : apm_err_exit(APM_ERR_FAILED);
}

/* `json` is nullptr for a file that is not JSON. */
static int verify(const struct invocation *invocation, const json_t *json,
                  const struct genesis *genesis, const char *flaw)
{
    struct evidence_list list;

    if (evidence_list_check(json, genesis, &list))
        return report_list(invocation, &list);
    struct evidence_file *file = mem_new(1, sizeof(*file));
    enum evidence_verdict verdict = evidence_file_check(json, genesis, file);
    print(invocation, verdict, file, json == nullptr ? flaw : nullptr);
    bool is_valid = verdict == EVIDENCE_PROVEN && file->is_intact;
    free(file);
    return is_valid ? 0 : apm_err_exit(APM_ERR_FAILED);
}

int cmd_consensus_byzantine_evidence_verify(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;
    json_t *json = nullptr;

    enum apm_err err = json_input_file(invocation->args[0], EVIDENCE_FILE_BYTES_MAX,
                                       JSON_INPUT_DENSE, &json, &detail);
    if (err != APM_OK && err != APM_ERR_BAD_INPUT && err != APM_ERR_TOO_LARGE)
        (void)command_fail(&error, err, "%s", detail.text);
    else
        err = read_genesis(invocation, &genesis, &error);
    int status = err == APM_OK ? verify(invocation, json, genesis, detail.text)
                               : say_error(invocation, &error);
    json_decref(json);
    genesis_destroy(&genesis);
    return status;
}
