using Hive.Network.Segment;

namespace Hive.Network.Ingresses;

/// <summary>
/// Decides whether this node answers for one address of the proxy. The leader's choice holds while the node
/// has a session. Otherwise the listed nodes step in one after the other, while no machine answers ARP.
/// The kernel answers ARP, so a slow holder keeps the address. No node takes it from a stranger. Pure.
/// </summary>
/// <param name="holds">True if the kernel still has the address from the drone's last process.</param>
internal sealed class HolderRule(string self, bool holds)
{
    private const int RoundsBetweenPlaces = 2;

    /// <summary>One lost answer of a stranger must not free its address.</summary>
    private const int RoundsAfterStranger = 20;

    /// <summary>A node that is cut off still has its session for a while.</summary>
    private const int RoundsUntilConfirmed = 20;

    /// <summary>If two nodes have stepped in at once and both yielded, they would step in together again.</summary>
    private const int RoundsOfTieBreak = 2;

    /// <summary>Lost answers of a rival must not begin the tie-break again.</summary>
    private const int RoundsAfterRival = 10;

    private long _unanswered, _chosenRounds, _contestedRounds;
    private int _roundsToWait;
    private bool _hasSteppedIn;

    public NetworkMutant Mutant { get; init; }

    public bool Holds { get; private set; } = holds;

    /// <summary>
    /// True if this node has held the address for a while by the leader's choice. Only such a holder defends it
    /// against a stranger. Any other one, or its last process, may have taken it while it was cut off.
    /// </summary>
    public bool IsConfirmed { get; private set; }

    /// <summary>False for a former holder that keeps the address only until the next one answers.</summary>
    public bool Announces { get; private set; }

    /// <param name="place">In the list of holders. Negative if this node is not listed, or does not serve.</param>
    public bool NeedsProbe(int place, bool hasSession)
    {
        bool isSure = hasSession && (IsConfirmed || Mutant == NetworkMutant.ChosenHolderDoesNotAsk);
        return place > 0 || (place == 0 && !isSure);
    }

    /// <summary>Takes one round.</summary>
    /// <param name="answers">Null if no probe was sent.</param>
    public void Step(int place, bool hasSession, ArpAnswers? answers)
    {
        bool isChosen = place == 0 && hasSession;
        Count(isChosen, answers);

        bool stepsIn = place >= 0 && _unanswered > place * RoundsBetweenPlaces && Mutant != NetworkMutant.StandbyNeverStepsIn;
        bool takes = (isChosen || stepsIn) && _roundsToWait == 0;
        bool mustReturn = _roundsToWait > 0 && !IsConfirmed;
        bool keeps = Holds && !mustReturn && (isChosen || (place >= 0 && !MustYield(answers)));

        Holds = takes || keeps;
        IsConfirmed = Holds && (IsConfirmed || _chosenRounds > RoundsUntilConfirmed);
        Announces = Holds && (isChosen || stepsIn);
        _hasSteppedIn = Announces && !isChosen;
    }

    private void Count(bool isChosen, ArpAnswers? answers)
    {
        bool hasRival = answers is { Members.Count: > 0 };
        int afterStranger = Mutant == NetworkMutant.OneLostAnswerFreesAddress ? 1 : RoundsAfterStranger;

        _unanswered = answers is { IsSilence: true } ? _unanswered + 1 : 0;
        _chosenRounds = isChosen && Holds ? _chosenRounds + 1 : 0;
        if (!Holds || _unanswered > RoundsAfterRival) _contestedRounds = 0;
        else if (hasRival && (_hasSteppedIn || _contestedRounds > 0)) _contestedRounds++;
        _roundsToWait = answers is { Strangers.Count: > 0 } ? afterStranger : Math.Max(0, _roundsToWait - 1);
    }

    /// <summary>Decides for a holder that is not the leader's choice.</summary>
    private bool MustYield(ArpAnswers? answers)
    {
        if (Mutant == NetworkMutant.HolderNeverYields) return false;
        if (answers is null || Mutant == NetworkMutant.FormerHolderLetsGoAtOnce) return true;
        if (answers.Members.Count == 0) return false;

        bool isFirst = answers.Members.All(rival => string.CompareOrdinal(self, rival) < 0) && Mutant != NetworkMutant.RivalsYieldTogether;
        bool waitsForRival = isFirst && _contestedRounds > 0 && _contestedRounds <= RoundsOfTieBreak;
        return !waitsForRival;
    }
}
