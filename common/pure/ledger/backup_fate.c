#include "common/pure/ledger/backup_fate.h"

enum backup_fate backup_fate_of(const struct backup_facts *facts)
{
    const uint64_t last = facts->old_height < facts->floor ? facts->old_height : facts->floor;

    if (facts->is_cut && !facts->may_replace)
        return BACKUP_KEPT_CUT;
    if (facts->old_height > facts->height && !facts->may_replace)
        return BACKUP_STAYS;
    if (last <= facts->old_floor || last <= facts->archived || facts->may_replace)
        return BACKUP_REPLACED;
    if (facts->old_floor == 0)
        return BACKUP_KEPT_WHOLE;
    return facts->is_floor_unwanted ? BACKUP_KEPT_OLDER : BACKUP_REPLACED;
}
