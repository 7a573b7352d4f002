using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class QueensAway() : Situation(
    "queens-away", 30, "all queens are killed")
{
    public override Task RunAsync(Scene scene) => scene.Rack.AllSufferAsync(Trouble.QueenKilled, scene.LastAsync);
}
