#include <stdlib.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/doctor/doctor.h"
#include "services/cli/output/output_json.h"

static void examine(struct doctor *doctor)
{
    doctor_versions(doctor);
    doctor_clock(doctor);
    doctor_disk(doctor);
    doctor_keys(doctor);
    doctor_limits(doctor);
    doctor_record(doctor);
    doctor_confinement(doctor);
    doctor_card(doctor);
    doctor_ports(doctor);
    doctor_database(doctor);
    doctor_backup(doctor);
    doctor_states(doctor);
    doctor_revisions(doctor);
    doctor_observations(doctor);
    doctor_control(doctor);
    doctor_verdict(doctor);
}

int cmd_doctor(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster_node node;
    struct conf *conf = nullptr;
    if (node_conf_open(&invocation->target, &node, &conf, &error) != APM_OK)
        return say_error(invocation, &error);

    struct doctor doctor = {.node = &node, .conf = conf, .findings = json_array()};
    examine(&doctor);
    doctor_gateway(&doctor, invocation);
    if (say_is_json(invocation))
        output_json(doctor.findings);
    else
        doctor_print(invocation, doctor.findings);
    json_decref(doctor.findings);
    free(doctor.members);
    genesis_destroy(&doctor.genesis);
    conf_destroy(&conf);
    return doctor.worst == FINDING_BAD ? apm_err_exit(APM_ERR_UNHEALTHY) : 0;
}
