#include "common/pure/health/disk_cause.h"

/* With the signer silent too, this much is enough to blame the disk. */
constexpr unsigned CONFIRMS_MS = 2000;
/* A signer on a busy machine is faster. */
constexpr unsigned SIGNER_HANGS_MS = 5000;

enum disk_cause disk_diagnose(enum disk_role role, const struct disk_trial *last,
                              uint64_t waited_ms)
{
    if (waited_ms >= DISK_HANGS_MS)
        return DISK_CAUSE_HANGS;
    if (last->write == DISK_WRITE_READ_ONLY &&
        (role != DISK_OF_ANOTHER || last->is_read_only_for_all))
        return DISK_CAUSE_READ_ONLY;
    if (role == DISK_UNWRITTEN && last->is_read_only_for_all)
        return DISK_CAUSE_READ_ONLY;
    if (last->write == DISK_WRITE_NO_SPACE || (last->is_full && role != DISK_OF_SOCKETS))
        return DISK_CAUSE_FULL;
    return last->write == DISK_WRITE_FAILED ? DISK_CAUSE_FAILS : DISK_CAUSE_NONE;
}

/* The advice for a signer is a restart, which must never be given for a disk. So the signer is
 * blamed only after the disk has taken a write that began well within its silence. */
enum signer_cause signer_diagnose(const struct signer_silence *silence)
{
    if (silence->disk == DISK_CAUSE_HANGS || silence->trial_waits_ms >= CONFIRMS_MS)
        return SIGNER_CAUSE_DISK;
    return silence->silent_ms >= SIGNER_HANGS_MS && silence->silent_ms > silence->trial_age_ms &&
                   silence->silent_ms - silence->trial_age_ms >= CONFIRMS_MS
               ? SIGNER_CAUSE_ITSELF
               : SIGNER_CAUSE_UNKNOWN;
}
