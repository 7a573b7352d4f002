namespace Hive.Network;

/// <summary>Known bugs. The simulator switches them on one at a time, and must find each. Only tests can set one.</summary>
internal enum NetworkMutant
{
    None = 0,
    HolderNeverYields,
    StandbyNeverStepsIn,
    ChosenHolderDoesNotAsk,
    OneLostAnswerFreesAddress,
    FormerHolderLetsGoAtOnce,
    RivalsYieldTogether,
    RoutesEndWithTheDevice,
    FlushedRulesAreNotNoticed,
}
