namespace Hive.Network.Ingresses;

/// <summary>
/// Decides whether this node answers for the Ingress's address. The leader's choice holds while the node
/// has a session. Otherwise the listed nodes step in one after the other, while no machine answers ARP.
/// The kernel answers ARP, so a slow holder keeps the address. Pure.
/// </summary>
internal sealed class HolderRule
{
    private const int RoundsBetweenPlaces = 2;
    private long _unanswered;

    /// <param name="place">In the list of holders. Negative if this node is not listed, or does not serve.</param>
    public static bool NeedsProbe(int place, bool hasSession) => place > 0 || (place == 0 && !hasSession);

    /// <summary>Takes one round, and returns true if this node answers from now on.</summary>
    /// <param name="isUnanswered">True if a probe was sent, and no other machine has answered.</param>
    public bool After(int place, bool hasSession, bool isUnanswered)
    {
        _unanswered = isUnanswered ? _unanswered + 1 : 0;
        return NeedsProbe(place, hasSession) ? _unanswered > place * RoundsBetweenPlaces : place == 0;
    }
}
