namespace Hive.Operations;

/// <summary>Known bugs that the simulator must find.</summary>
public enum OperationMutant
{
    None,

    /// <summary>A pod without a controller is deleted before its volume lists it.</summary>
    BarePodIsNotListed,

    /// <summary>A pod without a controller is deleted although its successor would be refused.</summary>
    SuccessorIsNotTried,

    /// <summary>A move copies the files while a container still writes them.</summary>
    CopyIgnoresWriter,

    /// <summary>A move that is cancelled or gives up leaves its hold on the claim.</summary>
    HoldIsKept,

    /// <summary>A drain fails for a role that may only cordon and evict.</summary>
    DrainNeedsMoreRights,

    /// <summary>A call of a drone goes on although its node is silent.</summary>
    SilentNodeIsAwaited,

    /// <summary>A rollback restores the objects before the volume's record names it.</summary>
    RollbackIsNotAnnounced,

    /// <summary>A drain evicts a pod although no other node has a current copy of its claim.</summary>
    DrainEvictsBeforeCopy,
}
