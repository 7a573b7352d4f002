namespace Hive.Drone;

/// <summary>
/// Bugs that earlier releases had. The simulator switches them on one at a time, and must find each.
/// <see cref="Pods.NodeFacts.Mutant"/> cannot be set outside the tests.
/// </summary>
internal enum DroneMutant
{
    None = 0,
    SuccessWithoutSandboxIsTrusted,
    ShortFenceIsForgotten,
    RemovedSandboxInterruptsNothing,
    ObservedStaticPodIsUnknown,
    ObservedPodForgetsItsEnd,
    LateHookResultCounts,
    SidecarsDoNotCountForReadiness,
    SandboxStopRepeatsAtOnce,
    WaitingInitContainerIsReady,
}
