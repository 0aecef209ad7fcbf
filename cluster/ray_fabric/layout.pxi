# The classes whose fields are read here directly, field by field as they lie in memory. Written by `make layouts`.

from splitbrain.actors.layout import check

cdef extern class splitbrain.cluster.models.node_impairments.NodeImpairments [object NodeImpairmentsFields, check_size ignore]:
    cdef object clock_offset_ns
    cdef object clock_ppm
    cdef object clock_stands
    cdef object cpu_extra_ns
    cdef object fsync_extra_ns
    cdef object fsync_fails
    cdef object fsync_lies
    cdef object inbox
    cdef object injection
    cdef object is_silent
    cdef object keeps_writes
    cdef object memory_taken
    cdef object no_appends
    cdef object no_writes
    cdef object points
    cdef object refuses_requests
    cdef object resets
    cdef object settings
    cdef object tears_write
    cdef object version

cdef extern class splitbrain.cluster.engine.drive.DrivenNode [object DrivenNodeFields, check_size ignore]:
    cdef object _deadlines
    cdef object _held
    cdef object _scheduled
    cdef object _seed
    cdef object _streams
    cdef object actor
    cdef object at_once
    cdef object at_work
    cdef object clock
    cdef object dirty
    cdef object disk
    cdef object effects
    cdef object gated
    cdef object handlers
    cdef object id
    cdef object impairments
    cdef object incarnation
    cdef object instant
    cdef object links
    cdef object look
    cdef object mailbox
    cdef object paused
    cdef object peers
    cdef object quick
    cdef object record
    cdef object regions
    cdef object serving
    cdef object timers
    cdef object unsaved
    cdef object world

cdef extern class splitbrain.cluster.models.network.Link [object LinkFields, check_size ignore]:
    cdef object _blocks
    cdef object _place
    cdef object _seed
    cdef object delay_ns
    cdef object detour_ns
    cdef object doubled
    cdef object draws
    cdef object duplicate
    cdef object held_up
    cdef object impaired
    cdef object impairments
    cdef object last_due_ns
    cdef object loss
    cdef object lost
    cdef object plain_below
    cdef object rules
    cdef object spoils
    cdef object table
    cdef object trip

check({
    "splitbrain.cluster.models.node_impairments.NodeImpairments": "clock_offset_ns clock_ppm clock_stands cpu_extra_ns fsync_extra_ns fsync_fails fsync_lies inbox injection is_silent keeps_writes memory_taken no_appends no_writes points refuses_requests resets settings tears_write version",
    "splitbrain.cluster.engine.drive.DrivenNode": "_deadlines _held _scheduled _seed _streams actor at_once at_work clock dirty disk effects gated handlers id impairments incarnation instant links look mailbox paused peers quick record regions serving timers unsaved world",
    "splitbrain.cluster.models.network.Link": "_blocks _place _seed delay_ns detour_ns doubled draws duplicate held_up impaired impairments last_due_ns loss lost plain_below rules spoils table trip",
})
