# The classes whose fields are read here directly, field by field as they lie in memory. Written by `make layouts`.

from splitbrain.actors.layout import check

cdef extern class splitbrain.actors.request.Command [object CommandFields, check_size ignore]:
    cdef object function
    cdef object key
    cdef object process
    cdef object serial
    cdef object value

cdef extern class splitbrain.actors.request.Request [object RequestFields, check_size ignore]:
    cdef object command

cdef extern class splitbrain.actors.request.TimedRequest [object TimedRequestFields, check_size ignore]:
    cdef object command
    cdef object left_ns

cdef extern class splitbrain.actors.request.Reply [object ReplyFields, check_size ignore]:
    cdef object error
    cdef object process
    cdef object serial
    cdef object value

cdef extern class splitbrain.actors.caller.Slot [object SlotFields, check_size ignore]:
    cdef object attempts
    cdef object in_doubt
    cdef object incarnation
    cdef object open
    cdef object process
    cdef object redirected_by
    cdef object resting
    cdef object serial
    cdef object service
    cdef object target
    cdef object to
    cdef object until_ns

cdef extern class splitbrain.actors.caller.Route [object RouteFields, check_size ignore]:
    cdef object leader
    cdef object near
    cdef object servers
    cdef object silent
    cdef object silent_ns

cdef extern class splitbrain.actors.service_caller.Asked [object AskedFields, check_size ignore]:
    cdef object began_ns
    cdef object came_ns
    cdef object client
    cdef object command
    cdef object copies
    cdef object until_ns

cdef extern class splitbrain.actors.service_caller.Call [object CallFields, check_size ignore]:
    cdef object attempts
    cdef object in_doubt
    cdef object incarnation
    cdef object open
    cdef object process
    cdef object redirected_by
    cdef object resting
    cdef object serial
    cdef object service
    cdef object target
    cdef object to
    cdef object until_ns
    cdef object asked
    cdef object began_ns
    cdef object promise

cdef extern class splitbrain.actors.flow.Promise [object PromiseFields, check_size ignore]:
    cdef object done
    cdef object flows
    cdef object heard
    cdef object value
    cdef object waiting
    cdef object why

cdef extern class splitbrain.actors.flow.Flow [object FlowFields, check_size ignore]:
    cdef object done
    cdef object flows
    cdef object heard
    cdef object value
    cdef object waiting
    cdef object why
    cdef object answers
    cdef object request
    cdef object steps

cdef extern class splitbrain.actors.flow.Flows [object FlowsFields, check_size ignore]:
    cdef object alive
    cdef object ended
    cdef object ready
    cdef object request
    cdef object running

cdef extern class splitbrain.actors.request.IncarnationRequest [object IncarnationRequestFields, check_size ignore]:
    cdef object command
    cdef object left_ns
    cdef object incarnation

cdef extern class splitbrain.actors.copies.Copies [object CopiesFields, check_size ignore]:
    cdef object command
    cdef object left_ns
    cdef object pending
    cdef object reply

check({
    "splitbrain.actors.request.Command": "function key process serial value",
    "splitbrain.actors.request.Request": "command",
    "splitbrain.actors.request.TimedRequest": "command left_ns",
    "splitbrain.actors.request.Reply": "error process serial value",
    "splitbrain.actors.caller.Slot": "attempts in_doubt incarnation open process redirected_by resting serial service target to until_ns",
    "splitbrain.actors.caller.Route": "leader near servers silent silent_ns",
    "splitbrain.actors.service_caller.Asked": "began_ns came_ns client command copies until_ns",
    "splitbrain.actors.service_caller.Call": "attempts in_doubt incarnation open process redirected_by resting serial service target to until_ns asked began_ns promise",
    "splitbrain.actors.flow.Promise": "done flows heard value waiting why",
    "splitbrain.actors.flow.Flow": "done flows heard value waiting why answers request steps",
    "splitbrain.actors.flow.Flows": "alive ended ready request running",
    "splitbrain.actors.request.IncarnationRequest": "command left_ns incarnation",
    "splitbrain.actors.copies.Copies": "command left_ns pending reply",
})
